# shellcheck shell=bash
# Mistakes that would show only at the next start or failover.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one

has_finding() { lab_pg "$1" check --output json | grep -q "\"code\":\"$2\",\"severity\":\"warning\",\"subject\":\"pg-$1\""; }
lacks_finding() { ! has_finding "$@"; }

# finds NODE CODE
finds() { within_s 40 has_finding "$@" || { echo "check does not report $2 on n$1:"; lab_pg "$1" check; return 1; }; }
forgets() { within_s 40 lacks_finding "$@" || { echo "check still reports $2 on n$1"; return 1; }; }

# was_reverted NODE FILE TEXT: the edit has been saved, and is reported until it is removed.
was_reverted() {
  local data=$lab_work/n$1/pg/data
  ! grep -q "$3" "$data/$2" || { echo "$2 of n$1 still has $3"; return 1; }
  grep -q "$3" "$data".rejected/*/"$2" || { echo "the edit of $2 on n$1 is lost"; return 1; }
  finds "$1" configuration_reverted && rm -r "$data.rejected" && forgets "$1" configuration_reverted
}

# A misspelt name makes PostgreSQL ignore every reload, including those that a failover needs.
fault_typo() {
  local n=$1 m
  for m in $lab_servers; do echo 'shared_bufers = 1GB' >>"$lab_work/n$m/pg/data/postgresql.conf"; done
  for m in $lab_servers; do finds "$m" configuration_invalid || return 1; done
  ! lab_pg "$n" restart --all || { echo 'restart has accepted the misspelt name'; return 1; }
  signal KILL "${agent_pid[n]}" "$(lab_postgres "$n")"
  within_s 60 other_primary "$n" || { echo 'no standby has taken over'; return 1; }
  lab_agent "$n"
  within_s 90 settled || { echo 'not all standbys stream'; return 1; }
  for m in $lab_servers; do was_reverted "$m" postgresql.conf shared_bufers || return 1; done
  began=$(now)
}

# Each edit lets the server run on, and would prevent its next start.
fault_unstartable() {
  local s=$(($1 % servers + 1)) data
  data=$lab_work/n$s/pg/data
  lab_sql "$s" "alter system set shared_preload_libraries = 'misspelt'" || return 1
  ! lab_pg "$s" reload || { echo 'reload has accepted a missing library'; return 1; }
  ! lab_pg "$s" restart || { echo 'restart has accepted a missing library'; return 1; }
  echo 'host all all 10.0.0.0/8 unknown-method' >>"$data/pg_hba.conf"
  signal KILL "$(lab_postgres "$s")"
  within_s 90 settled || { echo "n$s has not returned to the files that worked"; return 1; }
  grep -q unknown-method "$data".rejected/*/pg_hba.conf || { echo 'the edit of pg_hba.conf is lost'; return 1; }
  was_reverted "$s" postgresql.auto.conf misspelt || return 1

  # A trial beside the running server can't find this one.
  printf '%s\n' 'huge_pages = on' 'shared_buffers = 500GB' >>"$data/postgresql.conf"
  lab_pg "$s" restart
  within_s 90 settled || { echo "n$s has not returned to the memory that it had"; return 1; }
  was_reverted "$s" postgresql.conf 500GB || return 1
  began=$(now)
}

may_connect() { [[ $(lab_sql "$1" "select has_database_privilege('replicator', 'postgres', 'connect')") == t ]]; }

fault_unready() {
  local n=$1 s=$(($1 % servers + 1)) data
  data=$lab_work/n$s/pg/data
  lab_sql "$n" 'revoke connect on database postgres from public, replicator' || return 1
  within_s 40 may_connect "$n" || { echo "the replication role's right was not restored"; return 1; }

  install -m 000 /dev/null "$data/postgresql.conf.bak"
  finds "$s" file_unreadable && rm -f "$data/postgresql.conf.bak" && forgets "$s" file_unreadable || return 1

  sed -i '1i host postgres replicator all reject' "$data/pg_hba.conf" && chown "$lab_user" "$data/pg_hba.conf"
  lab_pg "$n" reload --all && finds "$s" access_rules_differ && finds "$n" login_failed || return 1
  sed -i 1d "$data/pg_hba.conf" && chown "$lab_user" "$data/pg_hba.conf"
  lab_pg "$n" reload --all && forgets "$s" access_rules_differ && forgets "$n" login_failed || return 1

  statements "$n" <<'SQL' || return 1
create database "shop?";
\connect "shop?"
alter database "shop?" set role = pg_signal_backend;
create function needs_library() returns language_handler as '$libdir/plpgsql', 'plpgsql_call_handler' language c;
update pg_proc set probin = '$libdir/uninstalled' where proname = 'needs_library';
SQL
  lab_pg "$n" reload --all && finds "$s" library_missing || return 1
  lab_sql "$n" 'drop database "shop?"' 20 && forgets "$s" library_missing || return 1
  began=$(now)
}
