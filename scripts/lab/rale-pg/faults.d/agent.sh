# shellcheck shell=bash
# Situations that the agent must see through without losing time or data.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one

start_time() { lab_sql "$1" 'select pg_postmaster_start_time()'; }
said_count() { grep -c "$2" "$lab_work/n$1/agent.log"; }

# agent_again NODE SIGNAL: a new agent follows the one that the signal ends.
agent_again() {
  local before
  before=$(said_count "$1" 'runs for cluster')
  signal "$2" "${agent_pid[$1]}"
  within_s 10 lab_gone "${agent_pid[$1]}" || { echo "rale-pg of n$1 does not end"; return 1; }
  lab_agent "$1"
  within_s 20 said_more "$1" 'runs for cluster' "$before"
}

typo_reports() { [[ $(lab_pg "$1" status | grep -c "^pg-$1: .*74o1") == "$2" ]]; }

fault_agent_restart() {
  local n=$1 m past joined
  local -a was
  # Release 0.3 ran with such an address, so it must not keep an agent from taking over.
  sed -i 's/^rale = /&127.0.0.1:74o1 /' "$lab_work/n$n/rale-pg.conf"
  for m in $lab_servers; do
    was[m]=$(start_time "$m")
    joined=$(said_count "$m" 'role: joining ->')
    # Two restarts without a renewal in between could outlast the lock.
    agent_again "$m" USR1 && within_s 20 said_more "$m" 'role: joining ->' "$joined" || return 1
  done
  agent_again "$n" KILL || return 1
  # By then every deadline of the earlier agents has passed.
  past=$(($(now) + (lab_ttl + 1) * 1000))
  within_s $((lab_ttl + 10)) acked_since "$past" || { echo 'writes have stopped'; return 1; }
  for m in $lab_servers; do
    [[ $(start_time "$m") == "${was[m]}" ]] || { echo "PostgreSQL of n$m was restarted"; return 1; }
  done
  sed -i 's/127.0.0.1:74o1 //' "$lab_work/n$n/rale-pg.conf"
  within_s 20 typo_reports "$n" 1 || { echo 'status does not report the malformed address'; return 1; }
  signal HUP "${agent_pid[n]}"
  within_s 20 typo_reports "$n" 0 || { echo 'status still reports the corrected address'; return 1; }
  began=$(now)
}

# The standby's clients are ended first: the judge would take their answers for a second primary.
fault_by_hand() {
  local n=$1 s=$(($1 % servers + 1)) postmaster
  postmaster=$(<"$lab_work/n$s/pg/data.rale/postmaster")
  mv "$lab_work/n$s/run/.s.PGSQL.$((lab_base + 20 + s))" "$lab_work/n$s/run/hidden" || return 1
  (lab_as "$s" "$lab_bin/psql" -XqAt -h "${lab_host[s]}" -p $((lab_base + 20 + s)) -U postgres -d postgres \
    -c "select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'psql' and pid <> pg_backend_pid()" \
    -c 'select pg_promote(false)') || return 1
  within_s 3 lab_gone "$postmaster" || { echo "n$s runs on after its promotion"; return 1; }
  rm "$lab_work/n$s/run/hidden"
  within_s 90 settled || { echo "n$s does not stream again"; return 1; }
  began=$(now)
}

login_said() { lab_pg "$1" status | grep -q "^pg-$2: .*replicator"; }

fault_login() {
  local n=$1 s=$(($1 % servers + 1)) was failed=0
  was=$(start_time "$s")
  lab_sql "$n" 'alter role replicator nologin' 20 && lab_sql "$n" 'select pg_terminate_backend(pid) from pg_stat_replication' || return 1
  within_s 20 login_said "$n" "$s" || { echo 'status does not say why the standby does not stream'; failed=1; }
  if within_s 35 lab_gone "$(<"$lab_work/n$s/pg/data.rale/postmaster")"; then
    echo "n$s was stopped"
    failed=1
  fi
  lab_sql "$n" 'set synchronous_commit = local; alter role replicator login' || return 1
  within_s 30 settled || { echo 'not all stream again'; return 1; }
  [[ $(start_time "$s") == "$was" ]] || { echo "n$s was restarted"; failed=1; }
  began=$(now)
  return "$failed"
}

# crashes_unless_replaced NODE: kills a backend there, if it can have one.
crashes_unless_replaced() {
  local pid
  if other_takes_writes "$1"; then return 0; fi
  pid=$(lab_sql "$1" "select pid from pg_stat_activity where backend_type = 'walwriter'")
  [[ ! $pid =~ ^[0-9]+$ ]] || kill -KILL "$pid"
  return 1
}

fault_crashes() {
  within_s 90 crashes_unless_replaced "$1" || { echo "n$1 stays primary, though it keeps crashing"; return 1; }
  began=$(now)
}

replay_blocked() { [[ $(lab_sql "$1" "select wait_event_type from pg_stat_activity where backend_type = 'startup'") == Lock ]]; }
holds_table() { [[ $(lab_sql "$1" "select count(*) from pg_stat_activity where wait_event = 'PgSleep' and query like '%from held'") == 1 ]]; }
has_table() { lab_sql "$1" 'select from held' >/dev/null; }
receives() { [[ $(lab_sql "$1" "select state from pg_stat_replication where application_name = 'pg_receivewal'") == streaming ]]; }

fault_holdups() {
  local n=$1 s=${sync:-$(($1 % servers + 1))} wal=$lab_work/n$1/wal receiver failed=0
  # It hangs from the moment at which the file exists.
  lab_sql "$s" "alter system set restore_command = 'test ! -e $lab_work/hang || sleep 100; exit 1'" && lab_pg "$s" restart || return 1
  within_s 60 settled && lab_sql "$n" 'create table held ()' 20 && within_s 10 has_table "$s" || return 1
  lab_sql "$s" 'select count(*), pg_sleep(100) from held' 100 >/dev/null &
  within_s 10 holds_table "$s" && lab_sql "$n" 'drop table held' 20 || return 1
  within_s 10 replay_blocked "$s" || { echo "replay on n$s is not blocked"; return 1; }
  (lab_as "$n" mkdir "$wal") || return 1
  (lab_as "$n" "$lab_bin/pg_receivewal" -n -D "$wal" -h "${lab_host[n]}" -p $((lab_base + 20 + n)) -U replicator) &
  receiver=$!
  within_s 10 receives "$n" || return 1
  signal STOP "$receiver"
  : >"$lab_work/hang"
  began=$(now)
  lab_pg "$n" switchover --to "pg-$s" || failed=1
  rm -rf "$lab_work/hang" "$wal"
  kill -KILL "$receiver"
  lab_sql "$s" 'alter system reset restore_command' && lab_pg "$s" reload || failed=1
  return "$failed"
}

login_waits() { ! lab_sql "$1" 'select 1' 2 >/dev/null; } 2>/dev/null

# A lock on pg_authid blocks every login, and one on pg_class those to its database.
fault_catalog_lock() {
  local n=$1 m was holder
  was=$(start_time "$n")
  lab_sql "$n" "lock pg_authid; select pg_sleep($lab_ttl + 12)" 100 >/dev/null &
  holder=$!
  within_s 10 login_waits "$n" && agent_again "$n" USR1 || return 1
  wait "$holder"
  [[ $(start_time "$n") == "$was" ]] || { echo "n$n was stopped because of a lock"; return 1; }
  within_s 60 settled || return 1
  lab_sql "$n" 'lock pg_class; select pg_switch_wal(), pg_sleep(100)' 100 >/dev/null &
  for m in $lab_servers; do
    ((m == n)) || { within_s 10 login_waits "$m" && agent_again "$m" USR1; } || return 1
  done
  signal KILL "${agent_pid[n]}" "$(lab_postgres "$n")"
  within_s $((lab_ttl + 20)) other_takes_writes "$n" || { echo 'no standby was promoted'; return 1; }
  lab_agent "$n"
  began=$(now)
}
