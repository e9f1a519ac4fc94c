# shellcheck shell=bash
# Upgrades clusters that an older package runs, on all machines at once and under load.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

# install_older MACHINE
install_older() {
  local id=${address[$1]##*.} root=$work/machines/$1
  cp "$cache/$older"/*.deb "$root/root/older.deb"
  apt_get "$1" install ./older.deb
  sed -i -e "s/^node_id =.*/node_id = $id/" -e "s/^node_name =.*/node_name = $1/" \
    -e "s/^node_ip =.*/node_ip = ${address[$1]}/" "$root/etc/rale/raled.conf"
  # The load comes from the trial's own address.
  printf '%s\n' "on_role_change = 'ralectrl --version >/var/lib/rale/hook.out'" 'trusted_networks = 10.0.0.254' \
    >>"$root/etc/rale/raled.conf"
  logged "$1" systemctl start raled
  [[ $1 != witness ]] || return 0
  mkdir -p "$root/etc/postgresql-common/createcluster.d"
  echo 'create_main_cluster = false' >"$root/etc/postgresql-common/createcluster.d/no.conf"
  apt_get "$1" install postgresql
}

start_older_agent() {
  at "$1" sh -e -s "$1" "${address[$1]}" <<'END'
home=/var/lib/postgresql/rale
install -d -o postgres -g postgres -m 700 $home
install -o postgres -g postgres -m 600 /usr/lib/rale/postgresql/examples/pg_hba.conf $home
sed -i -e "s/^node =.*/node = $1/" -e "s/^host =.*/host = $2/" \
  -e "s|^rale =.*|rale = $2:7401 10.0.0.$((3 - ${2##*.})):7401 10.0.0.3:7401|" \
  -e "s|^bin_directory =.*|bin_directory = $(echo /usr/lib/postgresql/*/bin)|" /etc/rale/rale-pg.conf
install -o postgres -g postgres -m 600 /dev/null $home/pgpass
echo '*:*:*:replicator:secret' >>$home/pgpass
systemctl enable --quiet --now rale-pg
END
}

configure_older_by_hand() {
  local machine
  say "three machines run the package of $from"
  boot "${machines[@]}"
  everywhere install_older
  for machine in "${machines[@]}"; do
    logged pg1 ralectrl --server 10.0.0.1 ADD "${address[$machine]##*.}" "$machine" "${address[$machine]}" 7400 7401
  done
  start_older_agent pg1
  within 60 sql pg1 "alter role replicator password 'secret'"
  start_older_agent pg2
  sql pg1 "create role app login password 'secret'; grant create on schema public to app"
  start_plain_inserts
  synchronous
}

older() {
  local machine started checksum load
  configure_older_by_hand
  checksum=$(configuration pg1) started=$(start_time pg1)

  say 'clients write, and all three are upgraded at once'
  mkfifo "$work/end"
  java -Xmx256m -cp 'scripts/lab/target/test-classes:ralectrl/target/ralectrl.jar:scripts/lab/target/test-lib/*:ralectrl/client/target/test-classes' \
    org.rale.process.chaos.UpgradeLoad 1000 7401 "${address[pg1]}" "${address[pg2]}" "${address[witness]}" <"$work/end" &
  load=$!
  exec 9>"$work/end"
  within 20 at pg1 ralectrl --server 10.0.0.1 GET w0/0/1
  # A question of dpkg about a configuration file would fail, since there is no input.
  everywhere apt_get install "$package"
  exec 9>&-
  wait "$load" || fail 'the clients noticed'
  for machine in "${machines[@]}"; do current "$machine" raled || fail "$machine still runs the older version"; done
  for machine in "${machines[@]}"; do
    within 20 at "$machine" sh -c 'ralectrl --version | cmp - /var/lib/rale/hook.out'
  done
  [[ $(configuration pg1) == "$checksum" ]] || fail 'the upgrade changed the configuration'
  [[ $(start_time pg1) == "$started" ]] || fail 'the upgrade restarted PostgreSQL'
  for machine in pg1 pg2; do within 30 current $machine rale-pg; done

  say 'the new agents switch over'
  synchronous
  within 30 at witness sh -c 'rale-pg status | grep "pg2: sync standby"'
  logged pg1 rale-pg switchover
  inserts_go_on
  synchronous
  logged witness rale-pg status
  no_row_lost
}

install_with_postgresql() {
  cp "$cache/$older"/*.deb "$work/machines/$1/root/older.deb"
  if [[ $1 == witness ]]; then apt_get "$1" install ./older.deb; else apt_get "$1" install ./older.deb postgresql; fi
}

set_up_older() {
  local machine
  say "three machines are set up with the package of $from"
  boot "${machines[@]}"
  everywhere install_with_postgresql
  logged pg1 ralectrl INIT
  place['any member']=pg1
  for machine in pg2 witness; do joins_raled $machine; done
  for machine in pg1 pg2; do logged $machine rale-pg setup --yes; done
  copy pg1 /var/lib/rale/tls/ca.crt client /ca.crt
}

# The older release has replaced a machine, and this one rotates the keys and replaces another.
older_setup() {
  set_up_older
  sql pg1 "create role app login password 'secret'; grant create on schema public to app"
  start_inserts "$(grep -A 2 '^host=' docs/start/SETUP.md) dbname=postgres"
  synchronous
  keep_keys pg2
  discard witness
  boot witness
  install_with_postgresql witness
  logged pg1 ralectrl TOKEN
  logged witness ralectrl JOIN "$(tokens pg1)" --replace witness

  say 'all three are upgraded at once'
  everywhere apt_get install "$package"
  logged witness ralectrl ROTATE
  healthy
  kept_keys_open_nothing
  synchronous
  logged pg1 rale-pg switchover
  synchronous
  healthy
  protected
  place['any member']=witness value[name]=pg1
  keep_keys pg1
  joins pg1 'Replace a dead node'
  healthy
  kept_keys_open_nothing
  no_row_lost
}

# The older release takes a backup and archives WAL, and this one restores from them.
older_backups() {
  local machine started
  install -d -m 1777 "$work/machines/older-backups"
  value[repository]=/mnt/older-backups value[password]=secret
  set_up_older
  follow "$page" 'Connect'
  start_inserts "$(grep -A 2 '^host=' "$page")"
  synchronous
  assign_roles
  runbook 'Back up PostgreSQL with pgBackRest'
  whole
  note_restore_target
  started=$(start_time "$(primary)")

  say 'all three are upgraded at once'
  everywhere apt_get install "$package"
  for machine in pg1 pg2; do current $machine rale-pg || fail "$machine still runs the older agent"; done
  [[ $(start_time "$(primary)") == "$started" ]] || fail 'the upgrade restarted PostgreSQL'
  whole
  restore_to_target
  logged "$(primary)" rale-pg backup verify --yes
}

stand_in_pid() { at "$1" pgrep --uid postgres --full DiscardingReceiver; }

# The agent's own thread acknowledges commits until the process does.
stand_in_has_taken_over() {
  stand_in_pid "$1" && ! at "$1" ps -L -o comm= -p "$(main_pid "$1" rale-pg)" | grep -x server-stand-in
}

# An agent starts these two processes from the files that are installed now, but with its own command lines.
older_agent() {
  local primary standby started stand_in
  value[password]=secret
  set_up_older
  follow "$page" 'Connect'
  start_inserts "$(grep -A 2 '^host=' "$page")"
  synchronous
  primary=$(primary) standby=$(standby)
  started=$(start_time "$primary")

  say "the primary's package is replaced, and policy-rc.d keeps the older agent running"
  forbid_restarts "$primary"
  apt_get "$primary" install "$package"
  synchronous
  ! stand_in_pid "$primary" || fail 'a stand-in runs beside the synchronous standby'

  say 'the standby stops, and the older agent starts the new stand-in'
  logged "$standby" systemctl stop rale-pg
  within 60 stand_in_has_taken_over "$primary"
  stand_in=$(stand_in_pid "$primary")
  inserts_go_on
  ! current "$primary" rale-pg || fail 'the older agent has ended too early'

  say 'the older agent hands over to the new caretaker'
  at "$primary" rm -f /run/rale-pg/caretaker
  logged "$primary" systemctl restart rale-pg
  within 30 current "$primary" rale-pg
  within 30 at "$primary" rale-pg reload
  at "$primary" test -s /run/rale-pg/caretaker || fail 'the older agent launched no caretaker'
  ! at "$primary" journalctl -u rale-pg | grep 'no caretaker has started' || fail 'the caretaker did not become ready'
  inserts_go_on
  [[ $(stand_in_pid "$primary") == "$stand_in" ]] || fail 'the stand-in did not outlast the restart'
  [[ $(start_time "$primary") == "$started" ]] || fail 'the upgrade restarted PostgreSQL'
  no_row_lost
}
