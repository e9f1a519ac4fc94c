# shellcheck shell=bash
# Planned operations through the examples for PgBouncer and HAProxy, which run on the third machine.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one

start_poolers() {
  local m here=$lab_work/n3 examples=$lab_root/scripts/postgresql/examples edits=()
  for m in 1 2 3; do
    edits+=(-e "s/10.0.0.$m:5432 check port 8008/${lab_host[m]}:$((lab_base + 20 + m)) check port $((lab_base + 20 + m + 2576))/")
  done
  sed "${edits[@]}" -e "s|/run/haproxy|$here|" -e "s/bind \*:/bind ${lab_host[3]}:2/" "$examples/haproxy.cfg" >"$here/haproxy.cfg"
  sed -e "s/host=127.0.0.1 port=5000/host=${lab_host[3]} port=25000/" -e "s/^listen_addr = .*/listen_addr = ${lab_host[3]}/" \
    -e "s#/\(var/run/postgresql\|var/log/postgresql\|etc/pgbouncer\)#$here#" "$examples/pgbouncer.ini" >"$here/pgbouncer.ini"
  printf '"%s" "secret"\n' rale_pg postgres >"$here/userlist.txt"
  install -o "$lab_user" -m 600 /dev/stdin "$lab_work/.pgpass" <<<'*:6432:*:*:secret'
  (lab_as 3 /usr/sbin/haproxy -f "$here/haproxy.cfg") >"$here/haproxy.log" 2>&1 3>&- &
  watchers+=($!)
  (lab_as 3 /usr/sbin/pgbouncer -q "$here/pgbouncer.ini") 3>&- &
  watchers+=($!)
  for m in $lab_servers; do
    printf 'pgbouncers = %s:6432\npassfile = %s/.pgpass\n' "${lab_host[3]}" "$lab_work" >>"$lab_work/n$m/rale-pg.conf"
  done
  lab_pg "$1" reload --all && within_s 20 pooled pgbench -iq
}

# pooled PROGRAM ARGUMENT...
pooled() { (lab_as 3 env PGHOST="${lab_host[3]}" PGPORT=6432 PGUSER=postgres PGDATABASE=postgres PGPASSWORD=secret "$lab_bin/$1" "${@:2}"); }

answers_through_pooler() { pooled psql -XqAtc 'select 1' & within_s 2 has_ended $! && wait $!; }
is_in_long_transaction() { [[ $(lab_sql "$1" "select count(*) from pg_stat_activity where wait_event = 'PgSleep' and now() - xact_start > '1s'") == 1 ]]; }
is_pausing() { raled_says "$1" 'GET pg/lab/poolers'; }

# The operations under pgbench: three switchovers, of which one meets a long transaction, two restarts, and a stop.
operate() {
  local long stopped
  lab_pg "$who" switchover && within_s 60 settled && lab_pg "$who" switchover && within_s 60 settled || return 1
  pooled psql -Xqc 'select pg_sleep(4)' &
  long=$!
  within_s 5 is_in_long_transaction "$who" && lab_pg "$who" switchover || return 1
  wait "$long" || { echo 'the switchover has ended a long transaction'; return 1; }
  within_s 60 settled && lab_pg "$who" restart --all --switchover && within_s 60 settled && lab_pg "$who" restart || return 1
  within_s 60 settled && stopped=$who && signal TERM "${agent_pid[stopped]}" && within_s 30 other_primary "$stopped" || return 1
  within_s 30 has_ended "${agent_pid[stopped]}" && lab_agent "$stopped" && within_s 60 settled
}

fault_poolers() {
  local load code=0
  [[ -f $lab_work/n3/pgbouncer.ini ]] || start_poolers "$1" || return 1
  rm -f "$lab_work"/latency.*
  pooled pgbench -n -N -c 8 -R 80 -T 3600 -l --log-prefix "$lab_work/latency" >"$lab_work/pgbench" 2>&1 3>&- &
  load=$!
  operate || code=1
  # Its alarm ends the run as -T would.
  pkill -ALRM -f "log-prefix $lab_work/latency"
  wait "$load" || code=1
  ((code == 0)) || { cat "$lab_work/pgbench"; tail -n 20 "$lab_work/n3/pgbouncer.log"; return 1; }
  remark="no client error; the longest transaction took $(awk '$3 - $7 > most { most = $3 - $7 } END { printf "%d", most / 1000 }' "$lab_work"/latency.*) ms"

  # The agent that pauses the pooler dies.
  hurt=$who
  lab_pg "$who" switchover &
  within_s 20 is_pausing "$hurt" && signal KILL "${agent_pid[hurt]}" "$(lab_postgres "$hurt")" || return 1
  within_s 20 answers_through_pooler || { echo 'the pooler was left paused'; return 1; }
  lab_agent "$hurt"
  began=$(now)
}
