# shellcheck shell=bash
# Follows docs/start/PLAIN_STANDBYS.md: a database moves in from Debian's cluster, and another from rale-pg and back.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

plain_page() { follow docs/start/PLAIN_STANDBYS.md "$@"; }

plain_standbys() {
  move_from_debian
  start_over
  move_from_rale_pg
  take_the_way_back
}

# name_plain_standbys STANDBY...: the first will be promoted.
name_plain_standbys() {
  place["the source's primary"]=pg1 place['the stopped primary']=pg1 place['each standby']=$* place['the standby']=$1
  place['the chosen standby']=$1 place['the chosen standby and then on the others']=$*
  value[network]=10.0.1.0/24 value[data]=/var/lib/postgresql/moved value[name@dr1]=dr1 value[name@dr2]=dr2
}

is_streaming() { answers "$1" 'select status from pg_stat_wal_receiver' streaming; }

promote_plain_standby() {
  plain_page 'Stop the source' 1
  said pg1 'shut down$'
  value[lsn]=$(sed -n 's/.*location: *//p' "$work/output.pg1")
  plain_page 'Stop the source' 2
  said dr1 '^t$'
  plain_page 'Promote and adopt'
}

move_from_debian() {
  local version
  say "a database moves in from Debian's cluster"
  boot pg1 dr1
  run_script 'pg1 and dr1, at the same time' "apt-get -q -y install $package postgresql"
  value[password]=secret value[bin]=$(postgresql_programs dr1)
  name_plain_standbys dr1
  version=$(at pg1 ls /usr/lib/postgresql)
  place['each server of the source']=pg1
  value[source]=pg1 value[hosts]=pg1 value[etc]=/etc/postgresql/$version/main value[data@pg1]=/var/lib/postgresql/$version/main
  sql pg1 "alter system set listen_addresses = '*'"
  logged pg1 systemctl restart postgresql
  within 30 sql pg1 'create table kept as select generate_series(1, 10000)'
  copy pg1 /etc/ssl/certs/ssl-cert-snakeoil.pem dr1 /var/lib/postgresql/first-site.crt
  plain_page 'Prepare the source'
  plain_page 'Build a standby'
  plain_page 'If the source is a Debian cluster'
  plain_page 'Start the standby'
  within 60 is_streaming dr1
  logged dr1 ralectrl INIT
  logged pg1 systemctl stop "postgresql@$version-main"
  promote_plain_standby
  has_every_row dr1 || fail 'rows are missing'
  sql dr1 'insert into kept values (0)'
}

move_from_rale_pg() {
  local machine
  say 'a database moves from a cluster of rale-pg that has backups'
  set_up_first_site
  form_second_site
  install -d -m 1777 "$work/machines/"{source,moved}-backups
  run_script 'pg1, pg2, dr1 and dr2, at the same time' 'apt install -y pgbackrest'
  logged pg1 rale-pg backup enable --repository /mnt/source-backups --yes
  synchronous
  name_plain_standbys dr1 dr2
  place['each server of the source']='pg1 pg2' place['each machine of the source']=${machines[*]}
  value[hosts]=10.0.0.1,10.0.0.2 value[data@pg1]=$data_directory value[repository]=/mnt/moved-backups
  [[ $(primary) == pg1 ]] || logged pg1 rale-pg switchover
  for machine in dr1 dr2; do copy pg1 /var/lib/rale/tls/ca.crt $machine /var/lib/postgresql/first-site.crt; done
  plain_page 'Prepare the source'
  plain_page 'Build a standby'
  plain_page 'Start the standby'
  has_ledger dr1 dr2
  say 'dr2 loses power, and must follow again after its boot'
  power_off dr2
  boot dr2
  has_ledger dr2
  plain_page 'Repair a standby that is ahead'
  has_ledger dr1 dr2

  cat "$work"/machines/{pg1,dr1}/var/lib/rale/tls/ca.crt >"$work/machines/client/ca.crt"
  restart_inserts "$(grep -A 2 '^host=' docs/operate/SECOND_SITE.md)"
  run_script 'pg2 and pg1' 'systemctl disable --now rale-pg'
  promote_plain_standby
  writes_at second
  synchronous
  plain_page 'Enable backups'
  has_backup dr1 || fail 'the new cluster has no backup'
  no_row_lost
}

take_the_way_back() {
  local found machine
  plain_page 'The way back'
  logged pg1 ralectrl INIT
  mapfile -t found < <(tokens pg1)
  value[token@pg2]=${found[0]-} value[token@witness]=${found[1]-}
  follow "$page" 'Form the cluster' 2
  cat "$work"/machines/{pg1,dr1}/var/lib/rale/tls/ca.crt >"$work/machines/client/ca.crt"
  # The sites have changed places.
  place[pg1]=dr1 place[dr1]=pg1 place[dr2]=pg2
  site_page 'Start following' 1
  value[site-token]=$(site_token dr1)
  site_page 'Start following' 2
  place[pg1]=pg1 place[dr1]=dr1 place[dr2]=dr2
  has_ledger pg1 pg2
  install -d -m 1777 "$work/machines/returned-backups"
  logged pg1 rale-pg backup enable --repository /mnt/returned-backups --yes
  both_sites_healthy
  site_page 'Switch sites'
  writes_at first
  synchronous
  has_ledger pg1 pg2 dr1 dr2
}
