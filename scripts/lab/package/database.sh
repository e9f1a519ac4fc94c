# shellcheck shell=bash
# The database of scripts/package-trial, and a client that inserts rows and records the acknowledged ones.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

# The database servers of the site at which the trial looks.
servers=(pg1 pg2)

# sql MACHINE QUERY: as the superuser, in the database postgres.
sql() { at "$1" runuser -u postgres -- env -C / psql -XqAt -v ON_ERROR_STOP=1 -c "$2"; }
answers() { [[ $(sql "$1" "$2" 2>&1) == "$3" ]]; }

# server_where QUERY: prints the running server on which it is true.
server_where() {
  local machine
  for machine in "${servers[@]}"; do
    if [[ -n ${init[$machine]-} ]] && answers "$machine" "$1" t; then
      echo "$machine"
      return
    fi
  done
  return 1
}
primary() { server_where 'select not pg_is_in_recovery()'; }
standby() { server_where 'select pg_is_in_recovery()'; }

# client: runs the SQL of its input as the role app, from outside the machines.
client() {
  local psql=("$work"/machines/client/srv/client/usr/lib/postgresql/*/bin/psql)
  PGPASSWORD=secret chroot "$work/machines/client" "${psql[0]#"$work/machines/client"}" -XqAt -v ON_ERROR_STOP=1 "$connection"
}

# start_inserts CONNECTION
start_inserts() {
  connection=$1
  within 30 create_table
  : >"$work/acks"
  keep_inserting
}
keep_inserting() {
  while [[ ! -e $work/enough ]]; do
    client <<<'insert into load values (gen_random_uuid()) returning id \watch 0.05' 2>/dev/null || true
    sleep 0.2
  done >>"$work/acks" &
  inserts=$!
  inserts_go_on
}
create_table() { client <<<'create table if not exists load (id uuid primary key)'; }

# For servers that have no certificate from RALE. Without the timeouts, psql would outlive the machines.
start_plain_inserts() {
  start_inserts 'host=10.0.0.1,10.0.0.2 user=app dbname=postgres target_session_attrs=read-write
    connect_timeout=2 tcp_user_timeout=2000 keepalives_idle=1 keepalives_interval=1'
}

acknowledged() { grep -c . "$work/acks" || true; }
acks_exceed() { (($(acknowledged) > $1)); }
inserts_go_on() { within 60 acks_exceed $(($(acknowledged) + 2)); }

read_rows() { client <<<'select id from load' >"$work/rows"; }
no_row_lost() {
  local lost
  grep -E '^.{36}$' "$work/acks" | sort >"$work/expected"
  within 30 read_rows
  lost=$(sort "$work/rows" | comm -13 - "$work/expected" | wc -l)
  ((lost == 0)) || fail "$lost acknowledged inserts are missing"
  say "all $(wc -l <"$work/expected") acknowledged inserts are there"
}

# Waits until commits succeed, and are on both servers.
synchronous() {
  within 90 server_where "select count(*) > 0 from pg_stat_replication where sync_state in ('sync', 'quorum') and client_addr is not null"
  inserts_go_on
}

# Its exit code would allow warnings.
doctor_is_clean() {
  local report code=0
  report=$(at witness ralectrl DOCTOR) || code=$?
  ! grep -v '^ok ' <<<"$report" && ((code == 0))
}

healthy() {
  synchronous
  within 60 doctor_is_clean
}
