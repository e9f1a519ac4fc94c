# shellcheck shell=bash
# Ordinary administration that could lose data without any error.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one

check_says() { lab_pg "$1" check >"$lab_work/check"; grep -qF -- "$2" "$lab_work/check"; }
check_omits() { ! check_says "$@"; }
sql_yields() { [[ $(lab_sql "$1" "$2") == "$3" ]]; }
off_record() { raled_says "$1" 'GET pg/lab/sync' && [[ $said != *pg-$2* ]]; }

# A backup of the synchronous standby is started: first as it is, and then under the standby's name.
fault_impostor() {
  local copy=$lab_work/n$1/impostor failed=0 s=${sync:-$(($1 % servers + 1))}
  (lab_as "$1" "$lab_bin/pg_basebackup" -N -D "$copy" -c fast -h "${lab_host[s]}" -p "$((lab_base + 20 + s))" -U replicator) || return 1
  ! grep cluster_name "$lab_work/n$s/pg/data/postmaster.opts" || { echo 'a snapshot would have the name'; return 1; }
  no_target "$copy"
  echo "primary_slot_name = ''" >>"$copy/postgresql.auto.conf"
  (lab_as "$1" "$lab_bin/pg_ctl" start -D "$copy" -l "$copy.log" -o "-h '' -k $copy -c max_connections=200") || return 1
  impersonate "$1" "$s" "$copy" || failed=1
  (lab_as "$1" "$lab_bin/pg_ctl" stop -D "$copy" -m immediate)
  rm -rf "$copy"
  began=$(now)
  return "$failed"
}

impersonate() {
  local n=$1 s=$2 copy=$3 sender senders='select pid from pg_stat_replication where application_name ='
  within_s 30 sql_yields "$n" "select exists ($senders 'walreceiver')" t || { echo 'the copy does not stream without a name'; return 1; }
  sender=$(lab_sql "$n" "$senders 'pg-$s'")
  echo "primary_conninfo = 'host=${lab_host[n]} port=$((lab_base + 20 + n)) user=replicator application_name=PG-$s'" >>"$copy/postgresql.auto.conf"
  (lab_as "$n" "$lab_bin/pg_ctl" reload -D "$copy") || return 1
  within_s 30 check_says "$n" "under the name pg-$s" || { echo 'check does not report the impostor'; return 1; }
  within_s 10 grep -q 'due to administrator command' "$copy.log" || { echo 'the impostor is not disconnected'; return 1; }
  [[ $lab_sync == off ]] || within_s 10 off_record "$n" "$s" || { echo "the key sync still names pg-$s"; return 1; }
  sql_yields "$n" "$senders 'pg-$s'" "$sender" || { echo 'the real standby was disconnected'; return 1; }
}

statements() { "$lab_bin/psql" -Xq -v ON_ERROR_STOP=1 -h "$lab_work/n$1/run" -p $((lab_base + 20 + $1)) -U postgres; }

# check must report each setting with a statement that corrects it, unless it is declared as intended.
fault_durability() {
  local n=$1 s=$(($1 % servers + 1)) m entry
  statements "$n" <<SQL || return 1
create role "Night Batch";
alter role "Night Batch" in database postgres set synchronous_commit = 'OFF';
alter database template1 set synchronous_commit = remote_write;
alter role postgres set synchronous_commit = true;
create subscription feed connection 'host=$lab_work' publication none with (connect = false);
alter subscription feed enable;
SQL
  statements "$s" <<<'alter system set synchronous_commit = local; alter system set fsync = off; select pg_reload_conf();' || return 1
  for entry in 'role:"Night Batch"' database:template1 subscription:feed server fsync; do
    within_s 30 check_says "$n" "add $entry to" || { echo "check does not report $entry:"; cat "$lab_work/check"; return 1; }
  done
  cp "$lab_work/check" "$lab_work/remedies"

  echo 'durability_exceptions = role:"Night Batch"' >>"$lab_work/n$n/rale-pg.conf"
  lab_pg "$n" reload || return 1
  within_s 30 check_omits "$n" 'Night Batch' || { echo 'check reports a declared exception'; return 1; }
  status_has "$n" 'Night Batch' || { echo 'status hides a declared exception'; return 1; }
  sed -i '/^durability_exceptions/d' "$lab_work/n$n/rale-pg.conf"
  lab_pg "$n" reload || return 1

  for m in "$n" "$s"; do
    sed -n "s/.*pg-$m: .*; run \(ALTER .*;\) .*/\1/p" "$lab_work/remedies" | statements "$m" && lab_pg "$m" reload || return 1
  done
  within_s 30 check_omits "$n" durability || { echo 'the remedies leave warnings:'; cat "$lab_work/check"; return 1; }
  statements "$n" <<<'alter subscription feed disable; alter subscription feed set (slot_name = none); drop subscription feed;
    drop role "Night Batch"; alter role postgres reset synchronous_commit;' || return 1
  began=$(now)
}

inner_files_survive() {
  within_s 60 settled || { echo "not all stream after the $2"; return 1; }
  within_s 40 test ! -e "$lab_work/n$1/pg/data.replaced" || { echo 'the replaced data are not removed'; return 1; }
  sql_yields "$1" 'select count(*) from spaced' 1000 || { echo "the $2 has lost the tablespace"; return 1; }
  grep -q 'last words' "$lab_work/n$1/pg/data/log/crash.log" || { echo "the $2 has lost the log"; return 1; }
}

# The primary has a tablespace and a log inside its data directory. It is cloned, then rewound, and then
# replaced by a clone.
fault_inner_files() {
  local n=$1 m before data=$lab_work/n$1/pg/data
  # The servers share one file system, so no standby may replay the creation.
  for m in $lab_servers; do
    ((m == n)) || { agent_down "$m" && rm -rf "$lab_work/n$m/pg"/{data,wal*}; } || return 1
  done
  (lab_as "$n" mkdir -p "$data/space" "$data/log") || return 1
  statements "$n" <<<"set synchronous_commit = local; create tablespace space location '$data/space';
    create table spaced tablespace space as select generate_series(1, 1000); vacuum freeze analyze spaced;" || return 1
  for m in $lab_servers; do ((m == n)) || lab_agent "$m"; done
  within_s 90 settled || { echo 'the standbys are not cloned'; return 1; }
  (lab_as "$n" tee "$data/log/crash.log") <<<'last words' || return 1

  before=$(grep -c 'rewound to' "$lab_work/n$n/agent.log")
  signal KILL "${agent_pid[n]}" "$(lab_postgres "$n")"
  within_s 60 other_primary "$n" || { echo 'no standby is promoted'; return 1; }
  lab_agent "$n"
  within_s 60 said_more "$n" 'rewound to' "$before" || { echo "n$n was not rewound"; return 1; }
  inner_files_survive "$n" rewind || return 1

  before=$(grep -c 'cloned from' "$lab_work/n$n/agent.log")
  lab_pg "$n" reinit || return 1
  within_s 60 said_more "$n" 'cloned from' "$before" || { echo "n$n was not cloned"; return 1; }
  inner_files_survive "$n" clone || return 1
  statements "$who" <<<'drop table spaced; drop tablespace space;' || return 1
  began=$(now)
}
