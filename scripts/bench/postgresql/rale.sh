# shellcheck shell=bash
# The system under test: rale-pg on raled. patroni.sh defines the same functions.
# shellcheck disable=SC2034,SC2154,SC1091 # variables shared with the other files, each checked by itself

. "$here/../../lab/rale-pg/cluster.sh"

system_need() { lab_need; }
system_title() { printf 'rale-pg with failover = %s' "$failover"; }
system_configure() {
  printf '%s\n' "failover = $failover" "http_port = $((lab_base + 30 + $1))" "state_directory = $lab_work/n$1/run/state" \
    >>"$lab_work/n$1/rale-pg.conf"
}
store_start() { lab_raled "$1"; }
system_switchover() { lab_pg "$primary" switchover; }

# store_ask NODE COMMAND
store_ask() { timeout 2 nc -NU "$lab_work/n$1/rale.sock" <<<"$2" 2>/dev/null; }

# store_leader NODE: prints the leader that the node knows.
store_leader() { store_ask "$1" STATUS | sed -n 's/.*[ ,]leader_id=\([123]\).*/\1/p'; }

# Whether the record names all standbys that this mode makes synchronous.
system_ready() {
  local record
  record=$(store_ask "$primary" 'GET pg/lab/sync')
  if [[ $failover == lease ]]; then
    [[ $record == *pg-$primary\ pg-* ]]
  else
    [[ $record == *term=* && ($size == 2 || $record == *pg-?,pg-?*) ]]
  fi
}
