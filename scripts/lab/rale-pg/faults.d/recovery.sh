# shellcheck shell=bash
# States from which rale-pg must recover, or for which it must name the remedy.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one

# wal_written NODE SEGMENTS: so many of 16 MB come and go there, and no more is kept than 32 MB.
wal_written() {
  local i
  lab_sql "$1" "alter system set wal_keep_size = '32MB'" >/dev/null && lab_sql "$1" "alter system set max_wal_size = '64MB'" >/dev/null \
    && lab_sql "$1" 'select pg_reload_conf()' >/dev/null || return 1
  for ((i = 1; i <= $2; i++)); do
    lab_sql "$1" "select pg_logical_emit_message(false, 'x', 'x'), pg_switch_wal()" 20 >/dev/null || return 1
    ((i % 4)) || lab_sql "$1" checkpoint 60 >/dev/null || return 1
  done
}

# The old primary comes back, and what it needs to follow is removed.
fault_away() {
  local n=$1
  signal KILL "${agent_pid[n]}" "$(lab_postgres "$n")"
  within_s 60 other_primary "$n" || { echo 'no other one is primary'; return 1; }
  wal_written "$hurt" 16 || { echo "n$hurt writes no WAL"; return 1; }
  lab_agent "$n"
  within_s 180 streams_to "$hurt" "$n" || { echo "n$n does not come back"; return 1; }
  began=$(now)
}

has_connections() { [[ $(lab_sql "$1" 'show max_connections') == "$2" ]]; }

# max_connections is raised on the primary alone, whose machine is lost then; and lowered again on the next one.
fault_connections() {
  local n=$1 m
  restarted "$n" 'max_connections = 140' || return 1
  # Each standby starts anew when it replays that, and is not synchronous meanwhile.
  for m in $lab_servers; do
    within_s 60 has_connections "$m" 140 || { echo "n$m has $(lab_sql "$m" 'show max_connections') connections"; return 1; }
  done
  within_s 60 settled || { echo 'not all stream with more connections on the primary'; return 1; }
  n=$who
  signal KILL "${agent_pid[n]}" "$(lab_postgres "$n")"
  within_s 60 other_primary "$n" || { echo 'nobody takes over from a primary with more connections'; return 1; }
  m=$hurt
  lab_agent "$n"
  restarted "$m" 'max_connections = 100' || return 1
  within_s 60 has_connections "$m" 100 || { echo "n$m has $(lab_sql "$m" 'show max_connections') connections still"; return 1; }
  within_s 90 settled || { echo 'not all stream with fewer connections on the primary'; return 1; }
  restarted "$n" 'max_connections = 100' || return 1
  began=$(now)
}

slot_keeps() { lab_sql "$1" "select (pg_last_wal_replay_lsn() - restart_lsn)::bigint from pg_replication_slots where slot_name = 'backup'"; }
slot_keeps_little() { (($(slot_keeps "$1") < 100000000)); } 2>/dev/null

# A slot is left on the former primary, and the name of one that nobody has in its configuration.
fault_slot() {
  local n=$1
  lab_sql "$n" "alter system set wal_keep_size = '32MB'" >/dev/null && lab_sql "$n" "alter system set primary_slot_name = 'gone'" >/dev/null \
    && lab_sql "$n" "select pg_create_physical_replication_slot('backup', true)" >/dev/null || return 1
  lab_pg "$n" switchover || return 1
  within_s 90 settled || { echo 'not all stream'; return 1; }
  wal_written "$who" 10 || { echo "n$who writes no WAL"; return 1; }
  if [[ $who != "$n" ]]; then
    within_s 60 slot_keeps_little "$n" || { echo "the slot on n$n keeps $(slot_keeps "$n") bytes"; return 1; }
  fi
  lab_sql "$n" "select pg_drop_replication_slot('backup')" >/dev/null
  began=$(now)
}

# After a loss of power another process has the number that stands in postmaster.pid.
fault_pid() {
  local n=$1 other
  signal KILL "${agent_pid[n]}" "$(lab_postgres "$n")"
  within_s 10 no_postgres "$n" || return 1
  (lab_as "$n" sleep 300) &
  other=$!
  within_s 5 sleeps_as "$other" || return 1
  sed -i "1s/.*/$other/" "$lab_work/n$n/pg/data/postmaster.pid" "$lab_work/n$n/run/".s.PGSQL.*.lock
  lab_agent "$n"
  within_s 90 settled || { kill "$other"; echo "n$n does not start"; return 1; }
  kill "$other"
  began=$(now)
}
no_postgres() { [[ -z $(lab_postgres "$1") ]]; }
sleeps_as() { [[ $(<"/proc/$1/comm") == sleep ]]; }

sessions() { (($(lab_sql "$1" "select count(*) from pg_stat_activity where query = 'select pg_sleep(50)'") >= $2)); } 2>/dev/null

# No session is free for longer than PostgreSQL may be silent: it lives, and its clients write.
fault_crowd() {
  local n=$1 i was since
  restarted "$n" 'max_connections = 24' || return 1
  within_s 60 settled || { echo 'not all stream'; return 1; }
  n=$who
  was=$(lab_sql "$n" 'select pg_postmaster_start_time()')
  for ((i = 0; i < 30; i++)); do lab_sql "$n" 'select pg_sleep(50)' 60 >/dev/null & done
  within_s 20 crowded "$n" || { echo 'sessions are free'; return 1; }
  since=$(now)
  within_s 45 crowd_gone "$n"
  (($(now) - since > 35000)) || { echo "sessions were free too soon, after $(($(now) - since)) ms"; return 1; }
  within_s 60 takes_writes "$n" || { echo "n$n is not primary any more"; return 1; }
  [[ $(lab_sql "$n" 'select pg_postmaster_start_time()') == "$was" ]] || { echo "n$n was stopped, since no session was free"; return 1; }
  restarted "$n" 'max_connections = 100' || return 1
  began=$(now)
}
crowded() { [[ $(lab_sql "$1" 'select 1') == *'too many clients'* ]]; }
crowd_gone() { ! crowded "$1"; }

# A standby's pg_wal is a link to another place; a clone leaves it one.
fault_links() {
  local n=$1 s=$(($1 % servers + 1)) data before
  data=$lab_work/n$s/pg/data
  agent_down "$s" || return 1
  [[ -h $data/pg_wal ]] || { mv "$data/pg_wal" "$lab_work/n$s/pg/wal" && ln -s "$lab_work/n$s/pg/wal" "$data/pg_wal"; } || return 1
  lab_agent "$s"
  within_s 60 streams_to "$n" "$s" || { echo "n$s does not stream with a link"; return 1; }
  before=$(grep -c 'cloned from' "$lab_work/n$s/agent.log")
  lab_pg "$s" reinit || return 1
  within_s 60 said_more "$s" 'cloned from' "$before" || { echo "n$s was not cloned"; return 1; }
  within_s 60 streams_to "$n" "$s" || { echo "n$s does not stream after the clone"; return 1; }
  [[ -h $data/pg_wal ]] || { echo "the clone of n$s has lost the link"; return 1; }
  within_s 30 one_wal "$lab_work/n$s/pg" || { echo "what the clone of n$s replaced is there still"; ls "$lab_work/n$s/pg"; return 1; }
  began=$(now)
}
one_wal() { [[ $(find "$1" -maxdepth 1 -name 'wal*' | wc -l) == 1 && ! -e $1/data.replaced ]]; }

# refuses NODE TEXT: rale-pg run there ends with 1 and that text.
refuses() {
  local n=$1 text=$2 code
  (lab_as "$n" timeout 60 "$lab_root/scripts/postgresql/rale-pg" --config "$lab_work/n$n/rale-pg.conf" run) >"$lab_work/refused" 2>&1
  code=$?
  if [[ $code != 1 ]] || ! grep -q "$text" "$lab_work/refused"; then
    echo "rale-pg of n$n ended with $code, and not with \"$text\":"
    cat "$lab_work/refused"
    return 1
  fi
}

# Somebody else has started PostgreSQL on a standby's data; and then Debian's cluster is configured to do so.
fault_stranger() {
  local n=$1 s=$(($1 % servers + 1)) data failed=0
  data=$lab_work/n$s/pg/data
  agent_down "$s" || return 1
  no_target "$data"
  (lab_as "$s" "$lab_bin/pg_ctl" -D "$data" -w -l "$lab_work/n$s/run/other.log" -o "-c unix_socket_directories=$lab_work/n$s/run -c listen_addresses= -c max_connections=200 -p 5432" start) || return 1
  refuses "$s" 'rale-pg did not start it. Stop it' || failed=1
  (lab_as "$s" "$lab_bin/pg_ctl" -D "$data" -w -m fast stop) || { echo 'it was ended all the same'; return 1; }
  if ((EUID == 0)) && [[ -d /etc/postgresql ]]; then
    mkdir -p "$lab_work/debian/15/main"
    printf '%s\n' "data_directory = '$data'" >"$lab_work/debian/15/main/postgresql.conf"
    echo auto >"$lab_work/debian/15/main/start.conf"
    lab_debian=$lab_work/debian
    refuses "$s" 'echo disabled >/etc/postgresql/15/main/start.conf' || failed=1
    lab_debian=
  fi
  lab_agent "$s"
  began=$(now)
  return "$failed"
}

# A standby's data_directory is a mount point now: it is said before anything is copied.
fault_mount() {
  local s=$(($1 % servers + 1)) data before copies
  data=$lab_work/n$s/pg/data
  ((EUID == 0)) || return 0
  agent_down "$s" || return 1
  mv "$data" "$data.mine" && mkdir "$data" && mount -t tmpfs -o "mode=700,uid=$(id -u "$lab_user")" rale-lab "$data" || return 1
  before=$(grep -c 'is a mount point' "$lab_work/n$s/agent.log")
  copies=$(grep -c 'clone of .* begins' "$lab_work/n$s/agent.log")
  lab_agent "$s"
  within_s 40 said_more "$s" 'is a mount point' "$before"
  before=$?
  agent_down "$s" || return 1
  umount "$data" && rmdir "$data" && mv "$data.mine" "$data" || return 1
  lab_agent "$s"
  ((before == 0)) || { echo "n$s did not say that"; return 1; }
  [[ $(grep -c 'clone of .* begins' "$lab_work/n$s/agent.log") == "$copies" ]] || { echo "n$s copied first"; return 1; }
  began=$(now)
}

reloaded() { [[ $(lab_sql "$1" 'show work_mem') == 5MB ]]; }

# SIGHUP reloads, and stops nothing.
fault_reload() {
  local n=$1 was
  was=$(lab_sql "$n" 'select pg_postmaster_start_time()')
  echo "work_mem = '5MB'" >>"$lab_work/n$n/pg/data/postgresql.conf"
  signal HUP "${agent_pid[n]}" "$(<"$lab_work/n$n/pg/data.rale/guard")"
  within_s 20 reloaded "$n" || { echo "n$n did not read its configuration"; return 1; }
  [[ $(lab_sql "$n" 'select pg_postmaster_start_time()') == "$was" ]] || { echo "n$n was stopped"; return 1; }
  sed -i '$d' "$lab_work/n$n/pg/data/postgresql.conf"
  began=$(now)
}
