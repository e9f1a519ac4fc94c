# shellcheck shell=bash
# Looks for false alarms: full load and routine maintenance must cause no failover.
# shellcheck disable=SC2034,SC2154,SC1091 # variables shared with the other files, each checked by itself

soak_pause_s=5

# Prints what a failover or a restart of the primary would change.
identity() { lab_sql "$primary" "select left(pg_walfile_name(pg_current_wal_lsn()), 8), $judge_started" 60; }

# Sets $sync to the revision of the record of synchronous standbys, which also reveals a change that was undone.
read_sync() { sync=$(store_ask "$primary" '{"command":"GET","key":"pg/lab/sync"}' | grep -o '"revision":[0-9]*'); }

# Fails unless the primary and its synchronous standbys are the same, and all others are standbys.
soak_check() {
  local n
  for n in $lab_servers; do
    ((n == primary)) || ! answers "$n" 'select pg_is_in_recovery()' f || soak_fail "n$n was promoted after $1"
  done
  [[ $(identity) == "$before" ]] || soak_fail "the primary or its timeline changed after $1"
  patiently 30 read_sync || soak_fail "the record of synchronous standbys could not be read after $1"
  [[ $sync == "$sync_before" ]] || soak_fail "the synchronous standbys changed after $1"
}

soak_report() {
  printf '%s s, %s checkpoints, %s bulk loads, %s restarts of raled, %s of agents: %s freezes, %s challenges\n' \
    $((SECONDS - began)) "$checkpoints" "$loads" "$raled_restarts" "$agent_restarts" \
    "$(cat "$lab_work"/n?/agent.log | grep -c 'is frozen')" "$(cat "$lab_work"/n?/agent.log | grep -c 'is challenged')"
}

soak_fail() {
  soak_report
  fail "$1"
}

gone() { ! kill -0 "$1" 2>/dev/null; }
has_leader() { [[ -n $(store_leader "$1") ]]; }
agent_serves() { (lab_as "$1" timeout 3 nc "${lab_host[$1]}" $((lab_base + 30 + $1))) <<<$'GET /health HTTP/1.0\r\n\r' 2>/dev/null | grep -q '^HTTP/1.0 200'; }

restart_raled() {
  kill -TERM "${raled_pid[$1]}"
  within_s 60 gone "${raled_pid[$1]}" || soak_fail "raled on n$1 did not stop"
  lab_raled "$1"
  patiently 120 has_leader "$1" || soak_fail "raled on n$1 did not rejoin"
  ((raled_restarts += 1))
}

restart_agent() {
  kill -USR1 "${agent_pid[$1]}"
  within_s 60 gone "${agent_pid[$1]}" || soak_fail "the agent on n$1 did not stop"
  lab_agent "$1"
  patiently 120 agent_serves "$1" || soak_fail "n$1 was not healthy after a restart of its agent"
  ((agent_restarts += 1))
}

bulk_load() {
  lab_sql "$primary" "drop table if exists bulk;
    create table bulk as select n, repeat('x', 100) from generate_series(1, 1000000) n" 600 >/dev/null || soak_fail 'a bulk load failed'
  ((loads += 1))
}

# soak SERVERS
soak() {
  local before sync sync_before began load step event checkpoints=0 loads=0 raled_restarts=0 agent_restarts=0
  local -a servers pgbench turns
  IFS=, read -ra turns <<<"${events:-checkpoint,load,raled,agent}"
  size=$1
  cluster_begin "$size"
  read -ra servers <<<"$lab_servers"
  pgbench=("$lab_bin/pgbench" -h "${lab_host[primary]}" -p $((lab_base + 20 + primary)) -U postgres)
  before=$(identity) || fail 'the primary does not answer'
  patiently 30 read_sync || fail 'the store does not answer'
  sync_before=$sync
  (lab_as c "${pgbench[@]}" -i -q -s 10 postgres) >"$lab_work/pgbench.log" 2>&1 || fail 'pgbench could not create its tables'
  (lab_as c "${pgbench[@]}" -c $((4 * $(nproc))) -j "$(nproc)" -T $((soak * 60)) postgres) >>"$lab_work/pgbench.log" 2>&1 &
  load=$! began=$SECONDS
  for ((step = 0; ; step++)); do
    sleep "$soak_pause_s"
    if gone "$load"; then break; fi
    case ${turns[step % ${#turns[@]}]} in
      checkpoint)
        event='a checkpoint'
        lab_sql "$primary" checkpoint 300 >/dev/null || soak_fail 'a checkpoint failed'
        ((checkpoints += 1))
        ;;
      load) if ((SECONDS - began >= 60 * loads)); then event='a bulk load'; bulk_load; fi ;;
      raled) event='a restart of raled'; restart_raled $(((primary + raled_restarts - 1) % 3 + 1)) ;;
      agent) event='a restart of an agent'; restart_agent "${servers[agent_restarts % size]}" ;;
    esac
    soak_check "$event"
  done
  soak_check "${event-the start}"
  wait "$load" || soak_fail 'pgbench lost a session'
  soak_report
  printf 'no change of roles with %s servers; %s\n' "$size" "$(grep -o '^tps = [0-9]*' "$lab_work/pgbench.log")"
  [[ -z $keep ]] || printf 'the logs are in %s\n' "$lab_work"
}
