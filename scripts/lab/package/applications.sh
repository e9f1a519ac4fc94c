# shellcheck shell=bash
# Follows docs/start/APPLICATIONS.md and docs/operate/MONITORING.md after the set-up. The witness is also the application's machine.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

# The job of each open session, by name.
declare -A session=()

applications() {
  set_up
  place["the application's machine"]=witness
  behind_haproxy
  behind_pgbouncer
  scraped_by_prometheus
  healthy
  without_rale
  no_row_lost
}

# application PARAMETERS: runs the SQL of its input with the printed service, and ends at the first error.
application() { at witness env PGPASSWORD=secret psql -XqAt -v ON_ERROR_STOP=1 "service=main user=app $1"; }
logs_in() { application "$1" <<<'select 1'; }

# open_session NAME PARAMETERS STATEMENT: repeats the statement on one connection, and never reconnects.
open_session() {
  within 30 logs_in "$2"
  application "$2 application_name=session-$1" <<<"$3 \\watch 0.05" >"$work/session.$1" 2>"$work/errors.$1" &
  session[$1]=$!
  within 30 test -s "$work/session.$1"
}
open_writer() { open_session "$1" "$2" 'insert into load values (gen_random_uuid()) returning id'; }

answered_or_failed() { [[ -s $work/errors.$1 ]] || (($(wc -l <"$work/session.$1") > $2)); }

sessions_go_on() {
  local name
  for name in "${!session[@]}"; do
    within 60 answered_or_failed "$name" $(($(wc -l <"$work/session.$name") + 20))
    [[ ! -s $work/errors.$name ]] || fail "the session \"$name\" has failed: $(<"$work/errors.$name")"
  done
}

# Their rows then count for no_row_lost.
close_sessions() {
  local name
  for name in "${!session[@]}"; do
    at witness pkill --full "application_name=session-$name\$"
    wait "${session[$name]}" || true
    grep --line-buffered -E '^.{36}$' "$work/session.$name" >>"$work/acks" || true
  done
  session=()
}

has_no_caretaker() { ! at "$1" pgrep --full ' _caretaker$'; }

behind_haproxy() {
  local machine before
  follow docs/start/APPLICATIONS.md HAProxy
  open_writer primary ''
  open_session standby 'port=5001 target_session_attrs=standby' 'select 1'
  for machine in pg1 pg2; do
    say "the agent of $machine is restarted under sessions through HAProxy"
    before=$(main_pid $machine rale-pg)
    logged $machine systemctl restart rale-pg
    [[ $(main_pid $machine rale-pg) != "$before" ]] || fail 'the agent was not restarted'
    within 60 has_no_caretaker $machine
    healthy
    sessions_go_on
  done
  close_sessions
}

behind_pgbouncer() {
  local machine
  for machine in pg1 pg2; do
    echo "${address[$machine]} db.example.com other.example.com" >>"$work/machines/witness/etc/hosts"
  done
  follow docs/start/APPLICATIONS.md PgBouncer
  within 30 logs_in ''
  refused 'does not match host name' logs_in host=other.example.com
  for machine in pg1 pg2; do open_writer $machine "hostaddr=${address[$machine]}"; done
  for machine in $(standby) $(primary); do
    say "a switchover to $machine, under sessions through both PgBouncers"
    healthy
    logged witness rale-pg switchover --to "$machine"
    is_primary "$machine" || fail 'the switchover did not move the primary'
    sessions_go_on
  done
  close_sessions
}

# prometheus_finds QUERY VALUE
prometheus_finds() { grep "=> $2 @" <<<"$(at witness promtool query instant http://127.0.0.1:9090 "$1")"; }

scraped_by_prometheus() {
  follow docs/operate/MONITORING.md Metrics
  # Only a login that may read all keys gets this metric.
  within 120 prometheus_finds 'sum(rale_pg_has_primary)' 3
  say 'Prometheus scrapes all three machines'
}

# Follows docs/start/ADOPTION.md. Replication and the way through PgBouncer must outlast RALE, and a reboot.
without_rale() {
  local machine
  assign_roles
  place['each machine with HAProxy']='pg1 pg2'
  value[directory]=/var/lib/postgresql/rale/data value[version]=$(at pg1 ls /usr/lib/postgresql)
  follow docs/start/ADOPTION.md 'Leaving rale-pg'
  run_script 'each standby and the primary' 'rale-pg release --yes'
  said pg1 'health checks end'
  everywhere apt_get purge rale
  follow docs/start/ADOPTION.md "Returning to Debian's tools"
  power_off "${value[standby]}"
  boot "${value[standby]}"
  within 60 answers "${value[standby]}" 'select status from pg_stat_wal_receiver' streaming
  for machine in pg1 pg2; do
    logged $machine systemctl restart pgbouncer
    within 30 logs_in "hostaddr=${address[$machine]}"
  done
  inserts_go_on
}
