# shellcheck shell=bash
# What administrators change, rightly or not, before the primary is lost.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one

# The first ten are modelled on the bug reports of other projects that make_change names.
changes=(rewind-rights special-file no-login recycled-wal data-removed permissions backup replay-paused recovery-target
  restore-command standby-signal role-timeouts read-only-role shadowed-catalog idle-slot dropped-slot reset-all any-standby
  more-connections controlled-settings log-collector crlf missing-certificate minimal-wal missing-include empty-rules
  unreadable-file new-database)

data_of() { printf '%s' "$lab_work/n$1/pg/data"; }

# configure_all LINE...: appends them to postgresql.conf of every server.
configure_all() {
  local m
  for m in $lab_servers; do printf '%s\n' "$@" >>"$(data_of "$m")/postgresql.conf"; done
}

# make_change NAME PRIMARY STANDBY: sets $code if check must name it, and $undo to any SQL that ends it.
make_change() {
  local n=$2 s=$3 m
  case $1 in
    # github.com/patroni/patroni/issues/3685
    rewind-rights) lab_sql "$n" 'revoke execute on function pg_ls_dir(text, boolean, boolean) from replicator' ;;
    # github.com/patroni/patroni/issues/781
    special-file) for m in $lab_servers; do (lab_as "$m" mkfifo "$(data_of "$m")/extra"); done && code=file_unreadable ;;
    # github.com/patroni/patroni/issues/2581
    no-login) lab_sql "$n" 'alter role replicator nologin' && code=login_failed undo='alter role replicator login' ;;
    # github.com/apecloud/kubeblocks-addons/issues/3171
    recycled-wal)
      configure_all 'wal_keep_size = 0' && lab_pg "$n" reload --all &&
        for m in 1 2 3; do lab_sql "$n" 'select pg_switch_wal()' && lab_sql "$n" checkpoint 20; done
      ;;
    # github.com/patroni/patroni/issues/542
    data-removed) mv "$(data_of "$n")/base" "$lab_work/removed" && rm -r "$lab_work/removed" && wipes=yes ;;
    # github.com/patroni/patroni/issues/1826
    permissions) for m in $lab_servers; do chmod 777 "$(data_of "$m")"; done ;;
    # github.com/patroni/patroni/issues/2254
    backup)
      lab_sql "$n" "select $([[ $(<"$(data_of "$n")/PG_VERSION") == 14 ]] && echo pg_start_backup || echo pg_backup_start)('b', true), pg_sleep(60)" 60 &
      ;;
    # github.com/patroni/patroni/issues/1691
    replay-paused) lab_sql "$s" 'select pg_wal_replay_pause()' && resumes=yes ;;
    # github.com/patroni/patroni/issues/2569
    recovery-target) configure_all "recovery_target = 'immediate'" 'recovery_target_action = pause' ;;
    # github.com/patroni/patroni/issues/1747
    restore-command) configure_all "restore_command = 'sleep 2; false'" ;;
    standby-signal) (lab_as "$n" touch "$(data_of "$n")/standby.signal") ;;
    role-timeouts)
      lab_sql "$n" 'alter role replicator set statement_timeout = 1; alter role replicator set idle_session_timeout = 1' &&
        undo='alter role replicator reset all'
      ;;
    read-only-role) lab_sql "$n" 'alter role replicator set default_transaction_read_only = on' && undo='alter role replicator reset all' ;;
    shadowed-catalog)
      lab_sql "$n" 'create view public.pg_stat_archiver as select; alter database postgres set search_path = public, pg_catalog' &&
        undo='drop view public.pg_stat_archiver; alter database postgres reset all'
      ;;
    idle-slot) lab_sql "$n" "select pg_create_physical_replication_slot('forgotten$round', true)" ;;
    dropped-slot) lab_sql "$s" 'select pg_drop_replication_slot(slot_name) from pg_replication_slots' ;;
    reset-all) lab_sql "$s" 'alter system reset all' ;;
    any-standby) configure_all "synchronous_standby_names = '*'" ;;
    more-connections)
      echo 'max_connections = 120' >>"$(data_of "$n")/postgresql.conf" && lab_pg "$n" restart && within_s 60 settled
      ;;
    controlled-settings) configure_all 'port = 1' "listen_addresses = ''" 'hot_standby = off' 'wal_log_hints = off' ;;
    log-collector) configure_all 'logging_collector = on' "log_destination = 'csvlog'" ;;
    crlf) for m in $lab_servers; do (lab_as "$m" sed -i 's/$/\r/' "$(data_of "$m")"/{postgresql,pg_hba}.conf); done ;;
    missing-certificate) configure_all 'ssl = on' && code=configuration_invalid ;;
    minimal-wal) configure_all 'wal_level = minimal' 'max_wal_senders = 0' && code=configuration_invalid ;;
    missing-include) configure_all "include 'missing.conf'" && code=configuration_invalid ;;
    empty-rules) : >"$(data_of "$n")/pg_hba.conf" && code=configuration_invalid ;;
    unreadable-file) install -m 000 /dev/null "$(data_of "$n")/extra" && code=file_unreadable ;;
    new-database) lab_sql "$n" 'create database added' 20 && undo='drop database added' ;;
  esac
}

undo_change() {
  local m file
  for m in $lab_servers; do
    [[ -d $(data_of "$m") ]] || continue
    for file in postgresql.conf pg_hba.conf; do cat "$lab_work/saved.$file.$m" >"$(data_of "$m")/$file"; done
    rm -rf "$(data_of "$m")"/{extra,../data.rejected}
    chmod 700 "$(data_of "$m")"
  done
  for m in $lab_servers; do
    [[ -z $undo || $(lab_sql "$m" 'select pg_is_in_recovery()') != f ]] || lab_sql "$m" "$undo" 20 || return 1
  done
}

is_named() { lab_pg "$1" check --output json | grep -q "\"code\":\"$code\""; }

fault_change() {
  local n=$1 s=$(($1 % servers + 1)) m file name code='' undo='' wipes='' resumes='' pids
  : "${next_change:=$((seed % ${#changes[@]}))}"
  name=${changes[next_change++ % ${#changes[@]}]}
  echo "the change is $name"
  for m in $lab_servers; do
    for file in postgresql.conf pg_hba.conf; do cp "$(data_of "$m")/$file" "$lab_work/saved.$file.$m"; done
  done
  pids=$(lab_postgres "$n")
  make_change "$name" "$n" "$s" || return 1
  if [[ -z $wipes ]]; then
    lab_pg "$n" reload --all
    [[ -z $code ]] || within_s 45 is_named "$n" || { echo "check does not report $code"; return 1; }
    [[ -n $code$resumes ]] || within_s 60 settled || { echo 'the change alone has broken the cluster'; return 1; }
  fi

  signal KILL "${agent_pid[n]}"
  # shellcheck disable=SC2046,SC2086 # ids
  kill -KILL $pids $(lab_postgres "$n") 2>/dev/null
  # The guard may create standby.signal during the first attempt.
  [[ -z $wipes ]] || within_s 10 rm -r "$(data_of "$n")" || return 1
  within_s 40 other_primary "$n" || { echo 'no standby has taken over'; return 1; }
  [[ $code != login_failed && $code != file_unreadable ]] || undo_change || return 1
  lab_agent "$n"
  within_s 90 settled || { echo 'the former primary has not returned'; return 1; }
  undo_change && lab_pg "$n" reload --all || return 1
  remark="$name${code:+: check reports $code}"
  began=$(now)
}
