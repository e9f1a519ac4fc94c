# shellcheck shell=bash
# A DBA's routine operations.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one

status_has() { lab_pg "$1" status --output json >"$lab_work/json"; grep -q "$2" "$lab_work/json"; }
status_ends() {
  lab_pg "$1" status "${@:3}" >"$lab_work/status" 2>&1
  (($? == $2))
}

# A standby's replay is paused, it has a setting of its own, and one that waits for a restart: status tells each, and
# nothing of it any more when all is as before.
fault_status() {
  local n=$1 s=$(($1 % servers + 1)) failed=0
  status_ends "$n" 0 || { echo 'status does not end with 0, with a primary:'; cat "$lab_work/status"; return 1; }
  lab_sql "$s" 'select pg_wal_replay_pause()' >/dev/null && lab_sql "$s" "alter system set work_mem = '7MB'" >/dev/null \
    && lab_sql "$s" 'alter system set max_files_per_process = 999' >/dev/null && lab_pg "$n" reload --node "pg-$s" || return 1
  within_s 20 status_has "$n" "\"node\":\"pg-$s\"[^}]*\"lag_bytes\":[1-9][0-9]*,\"lag_seconds\":[1-9][0-9]*,[^}]*\"replay_paused\":true,\"pending_restart\":\[\"max_files_per_process\"\]" \
    || { echo 'status does not tell a paused replay, its lag or a pending restart'; failed=1; }
  within_s 30 status_has "$n" "\"work_mem\":{[^}]*\"pg-$s\":\"7168kB\"" || { echo 'status does not tell which setting differs'; failed=1; }
  ((failed == 0)) || cat "$lab_work/json"
  lab_sql "$s" 'select pg_wal_replay_resume()' >/dev/null
  lab_sql "$s" 'alter system reset work_mem' >/dev/null
  # PostgreSQL goes on to call a setting pending that is taken out again, and not one that is what it was.
  lab_sql "$s" 'alter system set max_files_per_process = 1000' >/dev/null
  lab_pg "$s" reload
  within_s 20 status_has "$n" "\"node\":\"pg-$s\"[^}]*\"lag_seconds\":0,[^}]*\"replay_paused\":false,\"pending_restart\":\[\]" \
    || { echo 'status tells what is over:'; cat "$lab_work/json"; failed=1; }
  # Nobody listens there.
  sed 's/^rale = .*/rale = 127.0.0.1:1/' "$lab_work/n$n/rale-pg.conf" >"$lab_work/nobody.conf"
  (lab_as "$n" "$lab_root/scripts/postgresql/rale-pg" --config "$lab_work/nobody.conf" status) >"$lab_work/status" 2>&1
  (($? == 1)) || { echo 'status does not end with 1 where no raled answers'; failed=1; }
  began=$(now)
  return "$failed"
}

# All are restarted by one command, the primary last, and it stays primary.
fault_restart() {
  local n=$1 m failed=0 last
  local -a was
  for m in $lab_servers; do was[m]=$(lab_sql "$m" 'select pg_postmaster_start_time()'); done
  lab_sql "$n" 'create unlogged table unlogged as select 42 as answer' 20 || return 1
  lab_pg "$((n % servers + 1))" restart --all || return 1
  [[ $(lab_sql "$n" 'select answer from unlogged') == 42 ]] || { echo "n$n has lost its unlogged table"; failed=1; }
  lab_sql "$n" 'set synchronous_commit = local; drop table unlogged' || return 1
  last=$(lab_sql "$n" 'select pg_postmaster_start_time()')
  takes_writes "$n" || { echo "n$n is not primary any more"; return 1; }
  for m in $lab_servers; do
    started_since "$m" "${was[m]}" || { echo "n$m was not restarted"; failed=1; }
    ((m == n)) || ! started_since "$m" "$last" || { echo "n$m was restarted after the primary"; failed=1; }
  done
  began=$(now)
  return "$failed"
}

own_mark() {
  local data=$lab_work/n$1/pg/data file
  (lab_as "$1" mkdir -p "$data/conf.d") || return 1
  for file in postgresql.conf pg_hba.conf pg_ident.conf conf.d/own.conf; do echo "# of n$1" >>"$data/$file" || return 1; done
  ((EUID != 0)) || chown "$lab_user:$lab_group" "$data/conf.d/own.conf"
  lab_sql "$1" "alter system set application_name = 'own$1'" >/dev/null
}
own_there() {
  local data=$lab_work/n$1/pg/data file
  for file in postgresql.conf pg_hba.conf pg_ident.conf conf.d/own.conf; do
    if ! grep -q "^# of n$1$" "$data/$file" || grep -q "^# of n[^$1]" "$data/$file"; then
      echo "$file of n$1 is another one's after the $2"
      return 1
    fi
  done
  grep -q "own$1" "$data/postgresql.auto.conf" || { echo "postgresql.auto.conf of n$1 is another one's after the $2"; return 1; }
}

# Each server has its own configuration still when it was cloned, and when it was rewound.
fault_own_files() {
  local n=$1 s=$(($1 % servers + 1)) m before failed=0
  for m in $lab_servers; do own_mark "$m" || return 1; done
  before=$(grep -c 'cloned from' "$lab_work/n$s/agent.log")
  lab_pg "$s" reinit || return 1
  within_s 60 said_more "$s" 'cloned from' "$before" || { echo "n$s was not cloned"; return 1; }
  own_there "$s" clone || failed=1
  within_s 60 settled || { echo 'not all stream after the clone'; return 1; }
  n=$who
  before=$(grep -c 'rewound to' "$lab_work/n$n/agent.log")
  signal KILL "${agent_pid[n]}" "$(lab_postgres "$n")"
  within_s 60 other_primary "$n" || { echo 'no other one is primary'; return 1; }
  lab_agent "$n"
  within_s 60 said_more "$n" 'rewound to' "$before" || { echo "n$n was not rewound"; return 1; }
  own_there "$n" rewind || failed=1
  for m in $lab_servers; do sed -i '/^# of n/d' "$lab_work/n$m/pg/data"/{postgresql,pg_hba,pg_ident}.conf; done
  began=$(now)
  return "$failed"
}

# led_without PRIMARY NODE: that one is not waited for, and where one has to be, the third one is.
led_without() {
  if [[ $lab_sync != off ]] && ((servers == 3)); then
    on_record "$1" $((6 - $1 - $2))
  else
    ! on_record "$1" "$2"
  fi
}

# A standby whose may_lead is off is neither waited for nor promoted, also where nobody else is there.
fault_may_lead() {
  local n=$1 s=${sync:-$(($1 % servers + 1))} failed=0 before reason='may_lead is off'
  # The graver obstacle is reported first: a standby that was not synchronous may lack acknowledged WAL.
  [[ $lab_sync == off ]] || reason='this server may not be promoted'
  before=$(grep -c "$reason" "$lab_work/n$s/agent.log")
  echo 'may_lead = off' >>"$lab_work/n$s/rale-pg.conf"
  lab_pg "$s" reload || return 1
  within_s 30 led_without "$n" "$s" || { echo "n$s is synchronous still"; failed=1; }
  signal KILL "${agent_pid[n]}" "$(lab_postgres "$n")"
  if ((servers == 3)); then
    within_s 60 takes_writes $((6 - n - s)) || { echo 'the third one did not take over'; failed=1; }
  else
    within_s $((lab_ttl + 15)) said_more "$s" "$reason" "$before" || { echo "n$s does not say why it stays"; failed=1; }
  fi
  ! takes_writes "$s" || { echo "n$s was promoted"; failed=1; }
  lab_agent "$n"
  sed -i '/^may_lead/d' "$lab_work/n$s/rale-pg.conf"
  lab_pg "$s" reload || return 1
  began=$(now)
  return "$failed"
}

# A standby is made of a backup from before, by a command; one that fails is told.
fault_clone_command() {
  local n=$1 s=$(($1 % servers + 1)) copy=$lab_work/n$1/copy before conf=$lab_work/n$(($1 % servers + 1))/rale-pg.conf
  rm -rf "$copy"
  (lab_as "$n" "$lab_bin/pg_basebackup" -D "$copy" -c fast -h "${lab_host[n]}" -p "$((lab_base + 20 + n))" -U replicator) || return 1
  echo 'clone_command = exit 7' >>"$conf"
  before=$(grep -c 'cloned from' "$lab_work/n$s/agent.log")
  lab_pg "$s" reload && lab_pg "$s" reinit || return 1
  within_s 30 grep -q 'clone_command exited with status 7' "$lab_work/n$s/agent.log" || { echo "n$s does not say that it failed"; return 1; }
  sed -i '/^clone_command/d' "$conf"
  # shellcheck disable=SC2016 # the command's own variable
  printf 'clone_command = echo by command; cp -a %s/. "$RALE_PG_TARGET"\n' "$copy" >>"$conf"
  lab_pg "$s" reload || return 1
  within_s 60 said_more "$s" 'cloned from' "$before" || { echo "n$s was not cloned"; return 1; }
  sed -i '/^clone_command/d' "$conf"
  lab_pg "$s" reload || return 1
  grep -q '^by command' "$lab_work/n$s/agent.log" || { echo "n$s was cloned in another way"; return 1; }
  within_s 60 streams_to "$n" "$s" || { echo "n$s does not stream after it"; return 1; }
  rm -rf "$copy"
  began=$(now)
}

# rale-pg.conf as editors save it, with quotes and comments; and with the place of a PostgreSQL that is too old.
fault_settings_file() {
  local n=$1 form conf=$lab_work/n$1/form.conf plain=$lab_work/n$1/plain.conf old=$lab_work/old
  mkdir -p "$old" && printf '#!/bin/sh\necho "postgres (PostgreSQL) 13.23"\n' >"$old/postgres" && chmod 755 "$old/postgres" || return 1
  twin_refused "$n" old "bin_directory = $old" 'has PostgreSQL 13: rale-pg needs 14 or later' || return 1
  sed -e '/^on_/d' -e "s/^\(cluster\) *= *\(.*\)/\U\1\E='\2'   # the name/" -e 's/^rale = \([^ ]*\) \(.*\)/rale = \1 \\\n    \2/' "$lab_work/n$n/rale-pg.conf" >"$plain"
  for form in 'cat' 'sed s/$/\r/' 'tr \n \r' 'iconv -t UTF-16' 'iconv -t UTF-16BE' 'sed 1s/^/\xef\xbb\xbf/'; do
    $form <"$plain" >"$conf"
    (lab_as "$n" "$lab_root/scripts/postgresql/rale-pg" --config "$conf" status) >"$lab_work/status" 2>&1
    grep -q "^cluster lab: primary pg-$n," "$lab_work/status" || { echo "rale-pg.conf by \"$form\":"; cat "$lab_work/status"; return 1; }
  done
  echo 'passfile = "/a' >>"$plain"
  if (lab_as "$n" "$lab_root/scripts/postgresql/rale-pg" --config "$plain" status) >"$lab_work/status" 2>&1 \
    || ! grep -q 'the quote " is not closed' "$lab_work/status"; then
    echo 'a quote that is not closed:'
    cat "$lab_work/status"
    return 1
  fi
  began=$(now)
}
