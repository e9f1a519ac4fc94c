# shellcheck shell=bash
# Runs rale-pg on the machines of ../machines.sh.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one

# shellcheck disable=SC1091 # checked by itself
. "$(dirname "${BASH_SOURCE[0]}")/../machines.sh"
lab_tools+=(flock pgrep)

lab_configure() {
  local n=$1 m
  cat >"$lab_work/n$n/rale-pg.conf" <<CONF
cluster = lab
node = pg-$n
data_directory = $lab_work/n$n/pg/data
bin_directory = $lab_bin
host = ${lab_host[n]}
port = $((lab_base + 20 + n))
listen_addresses = ${lab_host[n]}
socket_directory = $lab_work/n$n/run
rale = unix:$lab_work/n$n/rale.sock $(for m in 1 2 3; do ((m == n)) || printf '%s:%s ' "${lab_host[m]}" $((lab_base + 10 + m)); done)
ttl = $lab_ttl
synchronous_mode = $lab_sync
superuser = postgres
hba_file = $lab_work/hba
${lab_hooks-}
CONF
}

# The rale-pg of each node.
declare -a lab_program=([1]="$lab_root/scripts/postgresql/rale-pg" "$lab_root/scripts/postgresql/rale-pg" "$lab_root/scripts/postgresql/rale-pg")

# lab_older RELEASE: sets $lab_older_root to a built checkout. RELEASE is such a checkout, or a commit.
lab_older() {
  if [[ -f $1/raled/target/raled.jar ]]; then
    lab_older_root=$(realpath "$1")
  else
    lab_older_root=$lab_work/older
    "$lab_root/scripts/lab/build-commit" "$1" "$lab_older_root"
  fi
}

# lab_release NODE DIR: from their next start, the node's raled and rale-pg are those of that checkout.
lab_release() {
  lab_daemon[$1]=$2/scripts/raled
  lab_program[$1]=$2/scripts/postgresql/rale-pg
}

lab_agent() {
  (lab_as "$1" setsid "${lab_program[$1]}" --config "$lab_work/n$1/rale-pg.conf" run) \
    >>"$lab_work/n$1/agent.log" 2>&1 3>&- </dev/null &
  agent_pid[$1]=$!
  disown
}

# lab_pg NODE COMMAND...: rale-pg of that node, as its user.
lab_pg() {
  local node=$1
  shift
  (lab_as "$node" "${lab_program[node]}" --config "$lab_work/n$node/rale-pg.conf" "$@")
}
