# shellcheck shell=bash
# Follows docs/start/ADOPTION.md: pg1 has a Debian cluster with data, but pg2 is set up first.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

has_every_row() { answers "$1" 'select count(*) from kept' 10000; }
unknown_to_debian() { [[ -z $(at pg1 pg_lsclusters --no-header) ]]; }

adoption() {
  local version etc data
  say 'a Debian cluster with data is adopted'
  boot pg1 pg2
  run_script 'each database server, at the same time' "apt-get -q -y install $package postgresql"
  version=$(at pg1 ls /usr/lib/postgresql)
  etc=/etc/postgresql/$version/main data=/var/lib/postgresql/$version/main
  sql pg1 'create table kept as select generate_series(1, 10000)'
  logged pg1 ralectrl INIT
  logged pg2 ralectrl JOIN "$(tokens pg1 | sed -n 1p)"
  sql pg2 'create table unwanted ()'
  logged pg2 rale-pg setup --yes --ignore-local
  at pg2 test -f "$data/PG_VERSION" || fail '--ignore-local has deleted the database'
  adoption_is_refused

  at pg2 sh -c "echo 'work_mem = 7MB' >>$etc/postgresql.conf"
  place['each other server']=pg2 place['the server with the data']=pg1 value[directory]=$data
  follow docs/start/ADOPTION.md 'If another server was set up first'
  within 90 has_every_row pg2
  within 30 status_says pg2 "$etc/postgresql.conf has no effect"
  debian_spares_the_data

  logged pg2 runuser -u postgres -- ln -s /etc/rale /var/lib/postgresql/link
  at pg2 sh -c "sed '/^data_directory/s|/rale/|/link/|' /etc/rale/rale-pg.conf >linked.conf"
  refused 'as user postgres' at pg2 rale-pg --config linked.conf reinit

  say 'the agent protects a cluster that release 0.3 has adopted'
  at pg1 sh -ec "rm $etc; mv ${etc%/*}/.main.adopted $etc; mv $etc/postgresql.conf.adopted $etc/postgresql.conf"
  logged pg1 systemctl restart rale-pg
  within 30 at pg1 test -f "$etc"
  debian_spares_the_data

  at pg1 systemctl stop rale-pg
  apt_get pg1 purge "postgresql-$version"
  apt_get pg1 install postgresql
  at pg1 systemctl start rale-pg
  within 90 has_every_row pg1
  say 'every row has survived pg_dropcluster, pg_createcluster and a purge'
}

adoption_is_refused() {
  local started
  at pg1 sh -ec "pg_ctlcluster $version main stop; echo disabled >$etc/start.conf"
  refused "may have data.*--adopt $data --replace" at pg1 rale-pg setup --yes
  at pg1 sh -ec "echo auto >$etc/start.conf; pg_ctlcluster $version main start"
  started=$(start_time pg1)
  refused "may have data.*--adopt $data --replace" at pg1 rale-pg setup --yes
  refused "--adopt $data --replace" at pg1 rale-pg setup --yes --adopt "$data"
  refused 'still served by pg2' at pg1 rale-pg setup --yes --adopt "$data" --replace

  printf '%s\n' '[Service]' "ExecStart=/usr/lib/postgresql/$version/bin/postgres -D $etc" '[Install]' \
    'WantedBy=multi-user.target' >"$work/machines/pg1/etc/systemd/system/database.service"
  logged pg1 systemctl --no-reload enable database
  refused 'database.service starts PostgreSQL' at pg1 rale-pg setup --yes --adopt "$data" --replace
  logged pg1 systemctl --no-reload disable database
  [[ $(start_time pg1) == "$started" ]] || fail 'a refused set-up has restarted PostgreSQL'
}

debian_spares_the_data() {
  unknown_to_debian || fail 'pg_lsclusters lists the adopted cluster'
  refused 'could not create configuration directory' at pg1 pg_createcluster "$version" main
  refused 'does not exist' at pg1 pg_dropcluster --stop "$version" main
  refused 'does not exist' at pg1 pg_upgradecluster "$version" main
  refused 'Not a directory' at pg1 bash -c "echo 'work_mem = 7MB' >>$etc/postgresql.conf"
  has_every_row pg1 || fail "Debian's tools have damaged the database"
}
