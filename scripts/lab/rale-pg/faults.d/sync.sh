# shellcheck shell=bash
# Faults of the synchronous standby and of the candidate for promotion.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one

# standbys_down PRIMARY [BUT]: all others, but that one, are killed.
standbys_down() {
  local m
  for m in $lab_servers; do
    [[ $m == "$1" || $m == "${2-}" ]] || signal KILL "${agent_pid[m]}" "$(lab_postgres "$m")"
  done
}

standbys_up() {
  local m
  for m in $lab_servers; do
    [[ $m == "$1" || $m == "${2-}" ]] || lab_agent "$m"
  done
}

# receiver_of NODE: the number of its WAL receiver, as $receiver; another laboratory may run beside this one.
receiver_of() {
  for receiver in $(pgrep -f "^postgres: pg-$1: walreceiver"); do
    [[ ! /proc/$receiver/cwd -ef $lab_work/n$1/pg/data ]] || return 0
  done
  return 1
}
streams_to() { [[ $(lab_sql "$1" "select state from pg_stat_replication where application_name = 'pg-$2'") == streaming ]]; }
acked_since() { (($(last_ack) > $1)); }
on_record() { lab_pg "$1" status | grep -q "synchronous pg-$2"; }

# lagging PRIMARY NODE: that one, whose agent is started, streams from now on, and receives nothing: PostgreSQL
# holds it for one that has caught up. Its receiver's number is $receiver.
lagging() {
  local n=$1 s=$2 failed=0 since
  within_s 30 receiver_of "$s" || { echo "n$s does not stream"; return 1; }
  # So that it is not waited for before it stands still.
  signal STOP "${agent_pid[n]}"
  if within_s 4 streams_to "$n" "$s"; then
    signal STOP "$receiver"
    since=$(($(now) + 200))
    # What is on its way to it has nothing to do with what is in it: it is killed before it reads that.
    if [[ $lab_sync != strict ]]; then
      within_s 3 acked_since "$since" || { echo "n$n took no writes meanwhile"; failed=1; }
    fi
  else
    echo "n$s does not stream in time"
    failed=1
  fi
  signal CONT "${agent_pid[n]}"
  return "$failed"
}

waits_for() { [[ $(lab_sql "$1" 'show synchronous_standby_names' | tr -d '"') == "pg-$2" ]]; }

position_beyond() {
  raled_says "$1" 'GET pg/lab/position' && [ "${said##* }" -ge "$2" ]
}

# A standby comes back, streams, and lacks what was acknowledged since; so it may neither be put on record nor,
# where there is no record, be promoted while the primary is away.
fault_lag() {
  local n=$1 s=${sync:-$(($1 % servers + 1))} far
  standbys_down "$n"
  if [[ $lab_sync != off ]]; then
    within_s 40 nobody_synchronous "$n" || { echo "n$n waits for $(lab_sql "$n" 'show synchronous_standby_names')"; return 1; }
  fi
  lab_agent "$s"
  lagging "$n" "$s" || return 1
  if [[ $lab_sync == off ]]; then
    # More than maximum_lag.
    far=$(lab_sql "$n" "select pg_logical_emit_message(false, 'far', repeat('x', 4000000)) - '0/0'::pg_lsn")
    within_s 10 position_beyond "$n" "$far" || { echo "the position of n$n does not rise"; return 1; }
  else
    within_s 20 waits_for "$n" "$s" || { echo "n$n did not try to wait for n$s"; return 1; }
    # Two rounds of the agent, in which it may do what it should not.
    if within_s 3 on_record "$n" "$s"; then
      echo "n$s is on record without what was acknowledged"
      return 1
    fi
  fi
  signal KILL "${agent_pid[n]}" "${raled_pid[n]}" "$(lab_postgres "$n")"
  signal KILL "$(lab_postgres "$s")"
  standbys_up "$n" "$s"
  hurt=$n
  began=$(($(now) + 2 * lab_ttl * 1000))
}

# What was waiting for the synchronous standby, which stands still, is acknowledged without it.
fault_reset() {
  local n=$1 s=$sync failed=0
  standbys_down "$n" "$s"
  receiver_of "$s" || { echo "n$s does not stream"; return 1; }
  signal STOP "$receiver"
  # Beside the agent's own writing of that file one of the two may be lost.
  lab_sql "$n" 'alter system reset all' >/dev/null && lab_sql "$n" 'select pg_reload_conf()' >/dev/null || return 1
  if ! within_s 8 waits_for "$n" "$s"; then
    echo "n$n did not go back to waiting for n$s"
    failed=1
  elif on_record "$n" "$s"; then
    echo "n$s is on record still, without what was acknowledged"
    failed=1
  fi
  signal CONT "$receiver"
  standbys_up "$n" "$s"
  began=$(now)
  return "$failed"
}

# holding NODE: its agent reaches raled through a relay, as $relay, that keeps a request which names a synchronous
# standby in $lab_work/held, and closes the connection.
holding() {
  local dir=$lab_work/n$1
  cat >"$dir/relay" <<RELAY
#!/bin/sh
while read -r line; do
  case \$line in
    *'/sync","value":"'pg-[123]' pg-'*) printf '%s\\n' "\$line" >$lab_work/held.new && mv $lab_work/held.new $lab_work/held; exit ;;
  esac
  printf '%s\\n' "\$line"
done | nc -NU $dir/rale.sock
RELAY
  socat "UNIX-LISTEN:$dir/relay.sock,fork,mode=666" "EXEC:sh $dir/relay" 3>&- &
  relay=$!
  watchers+=("$relay")
  within_s 5 test -S "$dir/relay.sock" && echo "rale = unix:$dir/relay.sock" >>"$dir/rale-pg.conf" && lab_pg "$1" reload
}

# The primary's request to put its standby on record is not answered; the standby is gone; it goes on without;
# and now the request arrives.
fault_late() {
  local n=$1 s=$sync m=$(($1 % 3 + 1)) failed=0 said since relay
  rm -f "$lab_work/held"
  standbys_down "$n"
  within_s 40 nobody_synchronous "$n" || { echo "n$n waits for somebody"; return 1; }
  holding "$n" || return 1
  lab_agent "$s"
  if ! within_s 40 test -e "$lab_work/held"; then
    echo "n$n did not try to put n$s on record"
    failed=1
  else
    standbys_down "$n" "$((6 - n - s))"
    within_s 40 nobody_synchronous "$n" || { echo "n$n waits for n$s still"; failed=1; }
    since=$(now)
    [[ $lab_sync == strict ]] || within_s 5 acked_since "$since" || { echo "n$n takes no writes"; failed=1; }
    said=$(nc -NU "$lab_work/n$m/rale.sock" <"$lab_work/held")
    case $said in
      *'"succeeded":false'*) ;;
      *)
        echo "n$s, which nobody waits for, is on record: $said"
        failed=1
        ;;
    esac
  fi
  sed -i '/relay.sock$/d' "$lab_work/n$n/rale-pg.conf"
  lab_pg "$n" reload || failed=1
  kill "$relay"
  standbys_up "$n"
  began=$(now)
  return "$failed"
}

lacks_said() { lab_pg "$1" status | grep -q "^pg-$1: .*lacks .* of acknowledged WAL"; }

# The synchronous standby is on record, but its disk is from before the last commits.
fault_snapshot() {
  local n=$1 s=$sync data=$lab_work/n$sync/pg/data pids far
  standbys_down "$n" "$s"
  pids=$(lab_postgres "$s")
  signal STOP "$pids"
  cp -a "$data" "$data.snapshot"
  signal CONT "$pids"
  within_s 40 on_record "$n" "$s" && far=$(lab_sql "$n" "insert into load values (gen_random_uuid(), 'far') returning pg_current_wal_insert_lsn() - '0/0'" 20) || return 1
  within_s 10 position_beyond "$n" $((far + 10000)) || { echo "the position of n$n does not rise"; return 1; }
  signal KILL "${agent_pid[n]}" "${agent_pid[s]}" "$(lab_postgres "$n")" "$(lab_postgres "$s")"
  within_s 10 no_postgres "$s" && rm -rf "$data" && mv "$data.snapshot" "$data" || return 1
  lab_agent "$s"
  within_s $((lab_ttl + 20)) lacks_said "$s" || { echo "n$s does not say what it lacks"; return 1; }
  ! takes_writes "$s" || { echo "n$s was promoted"; return 1; }
  lab_agent "$n"
  standbys_up "$n" "$s"
  within_s 60 settled || { echo 'not all stream again'; return 1; }
  began=$(now)
}
