# shellcheck shell=bash
# Upgrades an ordinary cluster of the last release, which must get no warning, and then uses what is kept once for it.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

older_settings() {
  prepare_ansible
  set_up_unequal_servers
  upgrade_without_warning
  share_while_a_server_is_down
  add_delayed_standby
  no_row_lost
}

set_up_unequal_servers() {
  local machine
  say "three machines are set up with the package of $from, and the standby has more memory"
  for machine in "${machines[@]}"; do boot_with_ssh "$machine"; done
  everywhere install_with_postgresql
  logged pg1 ralectrl INIT
  place['any member']=pg1
  for machine in pg2 witness; do joins_raled $machine; done
  for machine in pg1 pg2; do logged $machine rale-pg setup --yes; done
  copy pg1 /var/lib/rale/tls/ca.crt client /ca.crt
  connect_client
  printf '%s\n' 'shared_buffers = 192MB' 'effective_cache_size = 8GB' 'work_mem = 8MB' 'max_parallel_workers = 4' \
    >>"$work/machines/pg2/var/lib/postgresql/rale/data/postgresql.conf"
  logged pg2 rale-pg restart
  synchronous
}

# stays_ok MACHINE...: the agents report a difference only once it has lasted, so one answer would prove little.
stays_ok() {
  local machine end
  within 90 at "$1" rale-pg check
  for ((end = SECONDS + 40; SECONDS < end; )); do
    for machine; do logged "$machine" rale-pg check; done
    inserts_go_on
  done
}

upgrade_without_warning() {
  local before
  before=$(server_files)
  say 'the standby is upgraded first'
  apt_get pg2 install "$package"
  within 60 current pg2 rale-pg
  stays_ok pg1 pg2
  refused 'pg1 would ignore the change' at pg2 rale-pg config set pause_tolerance=4s --yes
  apt_get pg1 install "$package"
  apt_get witness install "$package"
  within 60 current pg1 rale-pg
  stays_ok witness
  [[ $(server_files) == "$before" ]] || fail "the upgrade has changed the servers' files"
  play -e "rale_postgresql_version=$debians_version" || fail 'the playbook has failed on the upgraded cluster'
  whole
}

server_files() {
  cat "$work"/machines/pg[12]/{etc/rale/rale-pg.conf,var/lib/postgresql/rale/data/{postgresql,pg_hba,pg_ident}.conf} | cksum
}

share_while_a_server_is_down() {
  local down
  assign_roles
  down=$(standby)
  power_off "$down"
  within 60 status_says witness "$down.*missing"
  runbook 'Change a setting of the agents'
  said "$(primary)" "$down is down"
  boot "$down"
  within 90 at "$down" sh -c "journalctl -b -u rale-pg | grep 'the shared settings are now: pause_tolerance = 5s'"
  whole
}

add_delayed_standby() {
  say 'the witness becomes a delayed standby'
  apt_get witness install postgresql pgbackrest
  logged witness rale-pg setup --delay 1h --yes
  answers witness 'show recovery_min_apply_delay' 1h || fail 'the new standby has no delay'
  at witness grep -q 'pause_tolerance=[0-9]*:5s' /var/lib/postgresql/rale/data.servers || fail 'it lacks the shared setting'
  logged witness rale-pg restart --all
  stays_ok witness
}
