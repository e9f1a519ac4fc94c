# shellcheck shell=bash
# Runs Patroni on the machines of ../machines.sh.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one

# shellcheck disable=SC1091 # checked by itself
. "$(dirname "${BASH_SOURCE[0]}")/../machines.sh"
# Patroni takes no less.
lab_ttl=20
lab_loop_wait=2
lab_retry_timeout=5
# yes: what stands in for /dev/watchdog is the named pipe nN/watchdog.
lab_watchdog=no
# They would be over the files.
unset "${!PATRONI_@}"

lab_need_patroni() {
  local python said
  lab_need || return 1
  if ! python=$(command -v patroni) || ! command -v patronictl >/dev/null; then
    printf '%s: there is no Patroni: apt-get install patroni python3-etcd python3-idna\n' "$lab_name" >&2
    return 1
  fi
  python=$(sed -n '1s/^#! *//p' "$python")
  # A wrapper in another language does not reveal its Python.
  [[ $python == *python* ]] || return 0
  # shellcheck disable=SC2086 # may be env and a name
  if ! said=$($python -c 'import patroni.dcs.etcd3' 2>&1); then
    printf '%s: this Patroni has no support for etcd (%s): apt-get install python3-etcd python3-idna\n' "$lab_name" "${said##*$'\n'}" >&2
    return 1
  fi
}

lab_configure() {
  local n=$1 host=${lab_host[$1]} synchronous=false
  [[ $lab_sync != on ]] || synchronous=true
  echo "http_port = $((lab_base + 40 + n))" >>"$lab_work/n$n/raled.conf"
  cat >"$lab_work/n$n/patroni.yml" <<CONF
scope: lab
name: pg-$n
etcd3:
  host: $host:$((lab_base + 40 + n))
restapi:
  listen: $host:$((lab_base + 30 + n))
  connect_address: $host:$((lab_base + 30 + n))
bootstrap:
  dcs:
    ttl: $lab_ttl
    loop_wait: $lab_loop_wait
    retry_timeout: $lab_retry_timeout
    synchronous_mode: $synchronous
    postgresql:
      use_pg_rewind: true
      parameters:
        wal_keep_size: 256MB
  initdb:
    - encoding: UTF8
    - locale: C.UTF-8
    - data-checksums
postgresql:
  listen: $host:$((lab_base + 20 + n))
  connect_address: $host:$((lab_base + 20 + n))
  data_dir: $lab_work/n$n/pg/data
  bin_dir: $lab_bin
  pgpass: $lab_work/n$n/pgpass
  authentication:
    superuser:
      username: postgres
    replication:
      username: replicator
  parameters:
    unix_socket_directories: $lab_work/n$n/run
  # A laboratory of one machine: who reaches it is let in.
  pg_hba:
    - local all all trust
    - host all all 127.0.0.0/8 trust
    - host all all 10.77.0.0/24 trust
    - host replication all 127.0.0.0/8 trust
    - host replication all 10.77.0.0/24 trust
CONF
  [[ $lab_watchdog == no ]] || {
    mkfifo "$lab_work/n$n/watchdog"
    printf 'watchdog:\n  mode: required\n  driver: testing\n  device: %s\n' "$lab_work/n$n/watchdog" >>"$lab_work/n$n/patroni.yml"
  }
}

lab_agent() {
  (lab_as "$1" setsid patroni "$lab_work/n$1/patroni.yml") >>"$lab_work/n$1/agent.log" 2>&1 3>&- </dev/null &
  agent_pid[$1]=$!
  disown
}

# lab_ctl NODE COMMAND...: patronictl there.
lab_ctl() {
  local node=$1
  shift
  (lab_as "$node" patronictl -c "$lab_work/n$node/patroni.yml" "$@")
}

# lab_passes NODE PATH: whether that health check of Patroni succeeds.
lab_passes() {
  (lab_as "$1" timeout 3 nc -N "${lab_host[$1]}" $((lab_base + 30 + $1))) <<<"GET $2 HTTP/1.0"$'\r\n\r' 2>/dev/null | head -n 1 | grep -q ' 200 '
}

# Whether this standby is on record as synchronous, so that it may be promoted: that is later than PostgreSQL waits for it.
lab_synchronous() { lab_passes "$1" /synchronous; }

# The node whose raled leads, as $leader.
lab_leader() {
  local n
  for n in 1 2 3; do
    leader=$(printf 'STATUS\n' | timeout 2 nc -NU "$lab_work/n$n/rale.sock" 2>/dev/null | sed -n 's/.*[ ,]leader_id=\([123]\).*/\1/p')
    [[ -z $leader ]] || return 0
  done
  return 1
}
