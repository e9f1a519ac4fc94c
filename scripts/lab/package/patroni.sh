# shellcheck shell=bash
# Moves a cluster from Debian's Patroni, with its units, its layout and etcd, to rale-pg and back, under inserts.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

install_patroni() {
  if [[ $1 == witness ]]; then
    apt_get "$1" install "$package" etcd-server
    printf 'ETCD_%s_CLIENT_URLS=http://10.0.0.3:2379\n' LISTEN ADVERTISE >>"$work/machines/$1/etc/default/etcd"
    logged "$1" systemctl restart etcd
    return
  fi
  apt_get "$1" install "$package" postgresql patroni python3-etcd python3-idna
  at "$1" sh -e -s "${address[$1]}" <<'END'
version=$(ls /usr/lib/postgresql)
pg_dropcluster --stop "$version" main
printf 'etcd3:\n  hosts: 10.0.0.3:2379\n' >/etc/patroni/dcs.yml
sed -i -e 's/^    loop_wait:.*/    loop_wait: 2\n    synchronous_mode: true/' \
  -e 's/^      pg_hba:.*/&\n      - host all app all scram-sha-256/' /etc/patroni/config.yml.in
pg_createconfig_patroni --hostip="$1" --network=10.0.0.0/24 "$version" main
END
}

database_inodes() { for machine in pg1 pg2; do at "$machine" stat -c %i "/var/lib/postgresql/${value[version]}/main/global"; done; }
slots() { for machine in pg1 pg2; do sql "$machine" 'select slot_name from pg_replication_slots'; done; }
is_primary() { [[ $(primary) == "$1" ]]; }

# A primary stays writable until it stops, so the same start before and after the other's answer proves an overlap.
writable_since() { sql "$1" 'select pg_postmaster_start_time() where not pg_is_in_recovery()' 2>/dev/null | grep .; }
with_one_primary() {
  local started watcher
  touch "$work/watching"
  while [[ -e $work/watching ]]; do
    if started=$(writable_since pg1) && writable_since pg2 && [[ $(writable_since pg1) == "$started" ]]; then exit 1; fi
    sleep 0.05
  done >/dev/null &
  watcher=$!
  "$@"
  rm "$work/watching"
  wait "$watcher" || fail 'two servers were writable at once'
}

start_patroni() {
  say "Debian's Patroni runs two servers"
  boot "${machines[@]}"
  everywhere install_patroni
  value[version]=$(at pg1 ls /usr/lib/postgresql)
  value[unit]=patroni@${value[version]}-main value[file]=/etc/patroni/${value[version]}-main.yml
  printf '\ntags:\n  failover_priority: 2\n  clonefrom: true\n' >>"$work/machines/pg2${value[file]}"
  logged pg1 systemctl enable --now "${value[unit]}"
  within 90 sql pg1 "create role app login password 'secret'; grant create on schema public to app"
  logged pg2 systemctl enable --now "${value[unit]}"
  start_plain_inserts
  synchronous
}

patroni() {
  local machine inodes
  start_patroni
  inodes=$(database_inodes)

  logged pg1 ralectrl INIT
  place['any member']=pg1
  for machine in pg2 witness; do joins_raled $machine; done
  leave_patroni
  with_one_primary return_to_patroni
  [[ $(database_inodes) == "$inodes" ]] || fail 'a server was cloned'
  no_row_lost
}

leave_patroni() {
  local setup=(rale-pg setup --from-patroni "${value[file]}")
  logged pg2 sh -c "md5sum ${value[file]} /etc/rale/rale-pg.conf >before"
  logged pg2 "${setup[@]}" --dry-run
  said pg2 'priority = 2'
  said pg2 'clonefrom has no counterpart'
  logged pg2 sh -ec "md5sum -c before; systemctl is-active ${value[unit]}"
  with_one_primary follow docs/start/ADOPTION.md 'Taking over from Patroni'
  healthy
  for machine in pg1 pg2; do ! at "$machine" pgrep patroni || fail 'Patroni is still running'; done
  logged pg1 "${setup[@]}" --yes --output json
  said pg1 '"changed":false'
  ! slots | grep -v '^rale_' || fail "Patroni's slots are left"
  reboot pg2
  ! at pg2 pgrep patroni || fail 'Patroni has started after a reboot'
  refused 'change the setting cluster' at witness rale-pg switchover
  at witness sed -i "s/^cluster = .*/cluster = ${value[version]}-main/" /etc/rale/rale-pg.conf
  with_one_primary logged witness rale-pg switchover
  healthy
  is_primary pg2 || fail 'the switchover did not move the primary'
}

patroni_lists() { grep "$1" <<<"$(at pg2 patronictl -c "${value[file]}" list)"; }

return_to_patroni() {
  refused 'must come last' at pg2 rale-pg release --yes
  run_script 'pg1 and pg2' 'rale-pg release --yes'
  logged pg2 rale-pg release --yes
  inserts_go_on
  ! slots | grep . || fail "rale-pg's slots are left"
  assign_roles
  follow docs/start/ADOPTION.md 'Returning to Patroni' 1
  within 60 patroni_lists Leader
  logged pg2 patronictl -c "${value[file]}" resume
  within 60 patroni_lists 'pg1.*Sync Standby'
  logged pg2 patronictl -c "${value[file]}" switchover --candidate pg1 --force
  within 60 is_primary pg1
  synchronous
}
