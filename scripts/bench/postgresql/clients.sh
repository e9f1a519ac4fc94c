# shellcheck shell=bash
# The clients that write. Each prints "ack ID MOMENT START" for a commit, as judge.sh expects.
# shellcheck disable=SC2034,SC2154,SC1091 # variables shared with the other files, each checked by itself

examples=$lab_root/scripts/postgresql/examples
declare -a writers=()

uses() { [[ $clients == *$1* ]]; }

clients_need() {
  if uses haproxy || uses pgbouncer; then need haproxy haproxy; fi
  if uses pgbouncer; then need pgbouncer pgbouncer; fi
  if uses jdbc; then
    need javac default-jdk-headless
    chmod 755 "$results"
    javac -d "$results" "$here/JdbcWriter.java" || fail 'could not compile JdbcWriter.java'
    cp "$lab_root"/ralectrl/target/lib/postgresql-*.jar "$results" || fail 'the JDBC driver is missing: mvn -q package -DskipTests'
    chmod -R go+rX "$results"
  fi
}

# stamp CLIENT FILE: appends acknowledgements to the file, and notes when each arrived. The server's own time
# would leave out the wait for the commit.
stamp() {
  local word id moment start up
  while read -r word id moment start; do
    [[ $word == ack && -n $start ]] || continue
    read -r up _ </proc/uptime
    printf 'ack %s %s %s\n' "$id" "$moment" "$start" >&4
    printf '%s0 %s\n' "${up/./}" "$start"
  done >>"$lab_work/times.$1" 4>>"$lab_work/$2"
}

# repeat CLIENT FILE COMMAND...: runs a writer on the clients' machine, and again whenever it ends.
repeat() {
  touch "$lab_work/times.$1" "$lab_work/$2"
  while [[ ! -e $lab_work/ended ]]; do
    (lab_as c "${@:3}") <<<"select put('$1') \\watch 0.02"
    sleep 0.05
  done 2>>"$lab_work/$1.err" | stamp "$1" "$2" &
  writers+=($!)
}

# A writer may be just starting when the others are killed, so once is not enough.
clients_end() {
  local pid
  touch "$lab_work/ended"
  for pid in "${writers[@]}"; do
    while power_off c; kill -0 "$pid" 2>/dev/null; do sleep 0.05; done
  done
  writers=()
  judge_end
}

# writer CLIENT FILE CONNECTION
writer() { repeat "$1" "$2" env "PGSERVICEFILE=$lab_work/pg_service.conf" "$lab_bin/psql" -XqAt -v ON_ERROR_STOP=1 "$3 user=postgres dbname=postgres"; }

# daemon NAME ARGUMENT...: starts a proxy on the clients' machine.
daemon() {
  (lab_as c "$@") >"$lab_work/$1.out" 2>&1 </dev/null &
  disown
}

# Copies the examples, and changes only addresses and paths. The primary comes first in each list, which is the worst case.
clients_configure() {
  local i n ports='' edits="s,/(var/run|var/log|run|etc)/(postgresql|haproxy|pgbouncer),$lab_work,"
  for i in 1 2 3; do
    n=$(((primary + i - 2) % 3 + 1))
    if [[ $lab_servers == *$n* ]]; then
      edits+="; s/10\\.0\\.0\\.$i:5432 check port 8008/10.0.0.$i:5432 check port $((lab_base + 30 + n))/"
      edits+="; s/10\\.0\\.0\\.$i:5432/${lab_host[n]}:$((lab_base + 20 + n))/; s/10\\.0\\.0\\.$i/${lab_host[n]}/"
      ports+=${ports:+,}$((lab_base + 20 + n))
    else
      edits+="; /server pg$i /d; s/,10\\.0\\.0\\.$i(:5432)?//"
    fi
  done
  for n in haproxy.cfg pgbouncer.ini pg_service.conf jdbc.properties; do
    sed -E "$edits; s/^port=5432/port=$ports/" "$examples/$n" >"$lab_work/$n"
  done
  echo '"postgres" "lab"' >"$lab_work/userlist.txt"
}

# A standby inserts nothing and keeps the session, so the client "direct" reaches a new primary without delay.
clients_begin() {
  local n server
  lab_sql "$primary" "create table load (id uuid primary key, via text);
    create function put(client text) returns setof text language plpgsql as \$\$ begin
      if not pg_is_in_recovery() then
        return query insert into load values (gen_random_uuid(), client) returning concat_ws(' ', 'ack', id, $judge_moment, $judge_started);
      end if;
    end \$\$" 30 >"$lab_work/schema.log" || fail 'could not create the table'
  clients_configure
  for n in $lab_servers; do
    server="host=$lab_work/n$n/run port=$((lab_base + 20 + n))"
    psql_loop "$server" 0.02 "$lab_work/poll$n" "select 'poll', $judge_started, $judge_moment, pg_is_in_recovery()"
    writer direct "acks$n" "$server"
  done
  if uses haproxy || uses pgbouncer; then daemon haproxy -db -f "$lab_work/haproxy.cfg"; fi
  if uses pgbouncer; then daemon pgbouncer -q "$lab_work/pgbouncer.ini"; fi
  for n in $clients; do
    case $n in
      haproxy) writer "$n" "acks.$n" 'host=127.0.0.1 port=5000' ;;
      pgbouncer) writer "$n" "acks.$n" 'host=127.0.0.1 port=6432 password=lab' ;;
      libpq) writer "$n" "acks.$n" service=main ;;
      jdbc) repeat "$n" "acks.$n" java -Xmx32m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$results:$results/*" JdbcWriter "$lab_work/jdbc.properties" ;;
    esac
  done
}

# all_write START: whether each client's last 25 commits were on a server other than the one started then. Sets $waiting.
all_write() {
  for waiting in $clients; do
    (($(tail -n 25 "$lab_work/times.$waiting" | grep -vc " $1\$") == 25)) || return 1
  done
}
