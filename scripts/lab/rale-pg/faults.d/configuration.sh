# shellcheck shell=bash
# The shared configuration.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one

has_ended() { ! kill -0 "$1" 2>/dev/null; }
shows() { [[ $(lab_sql "$1" "show $2") == "$3" ]]; }

# all_show SETTING VALUE
all_show() {
  local m
  for m in $lab_servers; do shows "$m" "$1" "$2" || { echo "$1 is not $2 on n$m"; return 1; }; done
}

# rejects NODE PATTERN COMMAND...
rejects() {
  local output
  ! output=$(lab_pg "$1" "${@:3}" 2>&1) && grep -q "$2" <<<"$output" && return
  echo "rale-pg ${*:3} was not refused with \"$2\": $output"
  return 1
}

reports_override() { lab_pg "$1" status | grep -q "pg-$1: local overrides.*$2"; }

fault_shared_config() {
  local n=$1 s=$(($1 % servers + 1)) m own=$lab_work/n$1/pg/data/postgresql.conf rule='host all guest 10.0.0.0/8 reject'
  rejects "$n" 'not enabled on' config set work_mem=8MB --yes || return 1
  for m in $lab_servers; do
    cp "$lab_work/n$m/rale-pg.conf" "$lab_work/settings$m"
    echo 'shared_configuration = on' >>"$lab_work/n$m/rale-pg.conf"
  done
  lab_pg "$n" reload --all && lab_pg "$n" config import --yes --force || return 1

  rejects "$n" wrok_mem config set wrok_mem=8MB --yes &&
    rejects "$n" misspelt config set shared_preload_libraries=misspelt --yes &&
    rejects "$n" 'could not log in' config apply - --yes <<<$'[pg_hba.conf]\nlocal all all reject' &&
    rejects "$n" "can't be shared" config set port=1 --yes || return 1
  lab_pg "$n" config set work_mem=9MB --dry-run && all_show work_mem 4MB || return 1

  lab_pg "$n" config set max_locks_per_transaction=80 --yes | grep "pg-$s: a restart is pending" &&
    lab_pg "$n" config set max_locks_per_transaction=90 --yes --restart && all_show max_locks_per_transaction 90 || return 1
  lab_pg "$n" config reset max_locks_per_transaction --yes --restart --switchover && all_show max_locks_per_transaction 64 || return 1
  within_s 60 settled || return 1
  s=$n n=$who

  signal TERM "${agent_pid[s]}"
  within_s 30 has_ended "${agent_pid[s]}" || return 1
  EDITOR="sed -i -e 1awork_mem=8MB -e /^.pg_hba/a${rule// /\\t}" lab_pg "$n" config edit --yes | grep "pg-$s: gets it" || return 1
  lab_agent "$s"
  within_s 60 shows "$s" work_mem 8MB || { echo "n$s has not got the change that it missed"; return 1; }
  [[ $(lab_sql "$s" "select count(*) from pg_hba_file_rules where user_name = '{guest}'") == 1 ]] || { echo "n$s lacks the rule"; return 1; }

  echo 'work_mem = 6MB' >>"$own"
  within_s 20 reports_override "$s" work_mem || { echo 'status does not name the override'; return 1; }
  sed -i '$d' "$own" && chown "$lab_user" "$own"
  lab_pg "$n" config rollback --yes --output json | grep '"changed":true' && all_show work_mem 4MB &&
    lab_pg "$n" config history | grep "^  - work_mem = '8MB'" || return 1

  lab_pg "$n" config rollback 0 --yes || return 1
  for m in $lab_servers; do cat "$lab_work/settings$m" >"$lab_work/n$m/rale-pg.conf"; done
  lab_pg "$n" reload --all || return 1
  began=$(now)
}
