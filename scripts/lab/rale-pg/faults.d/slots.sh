# shellcheck shell=bash
# The replication slots that rale-pg keeps, and logical slots that follow the primary.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one

answers() { [[ $(lab_sql "$1" "$2") == "$3" ]]; }
slot_of() { echo "rale_pg_$1_4"; }
has_slots_for() { answers "$1" "select count(*) from pg_replication_slots where slot_name = '$(slot_of "$2")'" "$3"; }
uses_slot() { answers "$1" "select slot_name from pg_stat_wal_receiver where status = 'streaming'" "$(slot_of "$1")"; }
clones_of() { grep -c 'cloned from' "$lab_work/n$1/agent.log"; }

all_use_slots() {
  local m
  settled || return 1
  for m in $lab_servers; do ((m == who)) || uses_slot "$m" || return 1; done
}

# set_everywhere LINE: adds a line to each rale-pg.conf, and reloads the agents that run.
set_everywhere() {
  local m
  for m in $lab_servers; do
    echo "$1" >>"$lab_work/n$m/rale-pg.conf"
    kill -HUP "${agent_pid[m]}" 2>/dev/null
  done
  return 0
}

# returns NODE PRIMARY CLONES: the server streams through its slot again, after so many clones.
returns() {
  local before
  before=$(clones_of "$1")
  lab_agent "$1"
  if ! within_s 180 streams_to "$2" "$1" || ! within_s 90 all_use_slots; then echo "n$1 does not stream through its slot"; return 1; fi
  (($(clones_of "$1") - before == $3)) || { echo "n$1 was cloned $(($(clones_of "$1") - before)) times instead of $3"; return 1; }
}

# A server is away while more WAL passes than wal_keep_size: after a failover, as a standby, and beyond slot_size.
fault_absent() {
  local away=$1 n
  within_s 60 all_use_slots || { echo 'not all standbys use their slots'; return 1; }
  signal KILL "${agent_pid[away]}" "$(lab_postgres "$away")"
  within_s 60 other_primary "$away" || { echo 'no other server is primary'; return 1; }
  n=$hurt
  wal_written "$n" 8 && returns "$away" "$n" 0 || return 1

  signal KILL "${agent_pid[away]}" "$(lab_postgres "$away")"
  wal_written "$n" 8 || return 1
  if ((servers == 3)); then
    lab_pg "$n" switchover --to "pg-$((6 - n - away))" || return 1
    n=$((6 - n - away))
    wal_written "$n" 8 || return 1
  fi
  returns "$away" "$n" 0 || return 1

  signal KILL "${agent_pid[away]}" "$(lab_postgres "$away")"
  set_everywhere 'slot_size = 64MB'
  wal_written "$n" 8 || return 1
  within_s 30 has_slots_for "$n" "$away" 0 || { echo "the slot of n$away outgrows slot_size"; return 1; }
  wal_written "$n" 4 || return 1
  set_everywhere 'slot_size = 1GB'
  returns "$away" "$n" 1 || return 1
  began=$(now)
}

# consumed NODE: reads the logical slot, whose copies are of use only once it has moved on.
consumed() { lab_sql "$1" "select data from pg_logical_slot_get_changes('changes', null, null) where data like '%marks%'" 20; }

copies_ready() {
  local m
  settled && lab_sql "$who" 'select pg_log_standby_snapshot()' >/dev/null && consumed "$who" >/dev/null || return 1
  for m in $lab_servers; do
    ((m == who)) || answers "$m" "select synced and not temporary and invalidation_reason is null
      from pg_replication_slots where slot_name = 'changes'" t || return 1
  done
}

awaits_record() { settled && [[ $lab_sync == off || $(lab_sql "$who" 'show synchronized_standby_slots') == *"$(slot_of "$sync")"* ]]; }

# A change that was not consumed before a switchover, or before a failover, must come from the new primary.
fault_logical_slot() {
  local n=$1 m how
  if (($(<"$lab_work/n$n/pg/data/PG_VERSION") < 17)); then
    echo 'faults: logical-slot is skipped: it needs PostgreSQL 17 or later' >&3
    return 0
  fi
  for m in $lab_servers; do ((m == n)) || restarted "$m" 'wal_level = logical' || return 1; done
  within_s 90 settled && restarted "$n" 'wal_level = logical' && within_s 90 all_use_slots || return 1
  lab_sql "$who" 'create table if not exists marks (how text)' \
    && lab_sql "$who" "select pg_create_logical_replication_slot('changes', 'test_decoding', failover => true)" 30 || return 1
  for how in switchover failover; do
    within_s 120 copies_ready || { echo "the slot is not synchronized before the $how"; return 1; }
    within_s 30 awaits_record || { echo 'synchronized_standby_slots does not follow the record'; return 1; }
    n=$who
    lab_sql "$n" "insert into marks values ('$how')" || return 1
    if [[ $how == switchover ]]; then
      lab_pg "$n" switchover || return 1
    else
      [[ $lab_sync != off ]] || sleep 1
      signal KILL "${agent_pid[n]}" "$(lab_postgres "$n")"
    fi
    within_s 60 other_primary "$n" || { echo 'no other server is primary'; return 1; }
    # With two servers, this also shows that the slot does not wait for the lost one.
    consumed "$hurt" | grep "'$how'" || { echo "the slot has lost a change in the $how"; return 1; }
  done
  lab_agent "$n"
  within_s 120 copies_ready || { echo 'the slot is not synchronized to the former primary'; return 1; }
  lab_sql "$who" "select pg_drop_replication_slot('changes')" || return 1
  for m in $lab_servers; do
    within_s 60 answers "$m" 'show hot_standby_feedback' off || { echo "hot_standby_feedback stays on at n$m"; return 1; }
  done
  began=$(now)
}
