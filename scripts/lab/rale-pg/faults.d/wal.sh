# shellcheck shell=bash
# Faults of WAL shipping and archiving.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one

# no_target DATA: what --begin existing has left there, and rale-pg overrides, would end a recovery that others begin.
no_target() { sed -i '/^recovery_target/d;/^promote_trigger_file/d' "$1/postgresql.conf"; }

# restarted NODE TEXT...: its PostgreSQL has started with these lines in its configuration.
restarted() {
  local n=$1 was
  shift
  was=$(lab_sql "$n" 'select pg_postmaster_start_time()')
  printf '%s\n' "$@" >>"$lab_work/n$n/pg/data/postgresql.conf"
  signal INT "$(<"$lab_work/n$n/pg/data.rale/postmaster")"
  within_s 60 started_since "$n" "$was" || { echo "n$n does not start with $*"; return 1; }
}
started_since() { [[ $(lab_sql "$1" "select pg_postmaster_start_time() > '$2'") == t ]]; }

takes_writes() { [[ $(lab_sql "$1" 'select pg_is_in_recovery()') == f ]]; }
some_primary() {
  local m
  for m in $lab_servers; do
    if takes_writes "$m"; then
      who=$m
      return
    fi
  done
  return 1
}

# The target of a switchover stands still from the moment at which the primary is about to stop, and what was on its
# way to it is lost: PostgreSQL stops in order all the same, when it has waited for as long as wal_sender_timeout.
fault_switchover_behind() {
  local n=$1 s log=$lab_work/n$1/agent.log before asked since held
  s=${sync:-$((n % servers + 1))}
  receiver_of "$s" || { echo "n$s does not stream"; return 1; }
  before=$(grep -c 'switchover to' "$log")
  since=$(now)
  # A stopped session holds the shutdown up until the receiver is stopped too.
  lab_sql "$n" 'select pg_sleep(120)' 130 >/dev/null &
  within_s 10 sleeps "$n" || { echo 'no session sleeps'; return 1; }
  held=$(lab_sql "$n" "$sleeper")
  signal STOP "$held"
  lab_pg "$n" switchover --to "pg-$s" &
  asked=$!
  within_s 30 said_more "$n" 'switchover to' "$before" || { echo "n$n does not begin"; return 1; }
  signal STOP "$receiver"
  signal CONT "$held"
  within_s 40 lab_gone "$(<"$lab_work/n$n/pg/data.rale/postmaster")" || { echo "n$n does not stop"; return 1; }
  signal KILL "$(lab_postgres "$s")"
  wait "$asked"
  within_s 60 some_primary || { echo 'nobody is primary'; return 1; }
  awk -v from="$since" '$1 == "ack" && NF == 4 && $3 >= from { print $2 }' "$lab_work/acks$n" | sort >"$lab_work/must"
  lab_sql "$who" 'select id from load' 60 | sort >"$lab_work/has"
  before=$(comm -23 "$lab_work/must" "$lab_work/has" | wc -l)
  ((before == 0)) || { echo "$before rows that were committed before the switchover are missing"; return 1; }
  began=$(now)
}

# archived_all NODE TIMELINE: the history of each number from that one on; recovery of a backup from there asks for them.
archived_all() {
  local number
  for ((number = $2 + 1; number <= $(lab_sql "$1" "select ('x' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))::bit(32)::int"); number++)); do
    [[ -f $lab_work/archive/$(printf '%08X' "$number").history ]] || return 1
  done
}
archived_segment() { [[ -f $lab_work/archive/$1 ]]; }
restored() { [[ $("$lab_bin/psql" -XqAt -h "$lab_work/restore" -p 5432 -U postgres -d postgres -c "select count(*) from load where via = 'last'" 2>&1) == "$1" ]]; }

# Recovery from a base backup and the archive gets to the last row, beyond numbers of timelines that nobody took, a
# failover, and a promotion that was cut off. The archive's command overwrites nothing.
fault_archive() {
  local n=$1 m archive=$lab_work/archive base=$lab_work/base segment pid failed=0
  local -a promotions
  # PostgreSQL asks a second time for a segment that was archived just before a crash.
  local again="expr %f : [0-9A-F]*\$ >/dev/null"
  if [[ ! -d $archive ]]; then
    mkdir "$archive" "$lab_work/restore" || return 1
    ((EUID != 0)) || chown "$lab_user:$lab_group" "$archive" "$lab_work/restore"
    for m in $lab_servers; do
      restarted "$m" 'archive_mode = on' "archive_command = 'test ! -f $archive/%f && cp %p $archive/%f || $again && cmp -s %p $archive/%f'" || return 1
    done
    within_s 60 settled || { echo 'they do not stream again'; return 1; }
    n=$who
  fi
  rm -rf "$base"
  (lab_as "$n" "$lab_bin/pg_basebackup" -d "host=${lab_host[n]} port=$((lab_base + 20 + n)) user=replicator" -X none -c fast -D "$archive/base") 2>&1 || return 1
  mv "$archive/base" "$base"
  raled_says "$n" 'GET pg/lab/timeline' || return 1
  [[ $said =~ ^OK:\ ([1-9][0-9]*)$ ]] || { echo "the timeline in the store is no number: $said"; return 1; }
  raled_says "$n" "PUT pg/lab/timeline $((BASH_REMATCH[1] + 2))" || return 1
  for m in $lab_servers; do promotions[m]=$(grep -c 'reserved -> promoting' "$lab_work/n$m/agent.log"); done
  signal KILL "${agent_pid[n]}" "$(lab_postgres "$n")"
  within_s 40 other_promoted "$n" || { echo 'no other one is promoted'; return 1; }
  signal KILL "$(lab_postgres "$hurt")"
  within_s 60 some_primary || { echo 'nobody is primary after the promotion that was cut off'; return 1; }
  lab_agent "$n"
  within_s 90 settled || { echo 'not all stream again'; return 1; }
  lab_sql "$who" "insert into load values (gen_random_uuid(), 'last')" || return 1
  segment=$(lab_sql "$who" 'select pg_walfile_name(pg_switch_wal())')
  within_s 150 archived_all "$who" "$(sed -n 's/^START TIMELINE: //p' "$base/backup_label")" || { echo 'the archive has a gap:'; ls "$archive"; return 1; }
  within_s 60 archived_segment "$segment" || { echo "$segment is not archived"; return 1; }
  rm -f "$base/standby.signal"
  no_target "$base"
  : >"$base/recovery.signal"
  printf '%s\n' "restore_command = 'cp $archive/%f %p'" 'archive_mode = off' >>"$base/postgresql.auto.conf"
  ((EUID != 0)) || chown "$lab_user:$lab_group" "$base/recovery.signal"
  (lab_as "$who" "$lab_bin/postgres" -D "$base" -p 5432 -c listen_addresses= -c "unix_socket_directories=$lab_work/restore") >"$lab_work/restore.log" 2>&1 &
  pid=$!
  within_s 60 restored "$(lab_sql "$who" "select count(*) from load where via = 'last'")" || { echo 'the restored database ends too early:'; tail -n 20 "$lab_work/restore.log"; failed=1; }
  kill -INT "$pid"
  wait "$pid"
  rm -rf "$base"
  began=$(now)
  return "$failed"
}

# other_promoted BUT: as $hurt.
other_promoted() {
  local m
  for m in $lab_servers; do
    if ((m == $1)) || ! said_more "$m" 'reserved -> promoting' "${promotions[m]}"; then continue; fi
    hurt=$m
    return
  done
  return 1
}
