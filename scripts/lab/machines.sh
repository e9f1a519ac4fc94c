# shellcheck shell=bash
# Three simulated machines, each with a raled and a directory for PostgreSQL. They run as an unprivileged user, in
# separate network namespaces where possible. rale-pg/cluster.sh or patroni/cluster.sh sources this file and defines
# lab_configure NODE, which is called once for each machine.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one

lab_root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
lab_bin=${RALE_PG_BIN:-/usr/lib/postgresql/15/bin}
lab_ttl=10
lab_heap=96m
# The nodes with PostgreSQL; one that has none is a witness.
lab_servers='1 2 3'
lab_work=
# Without namespaces all are on one address: of the loopback addresses one for each process id. Nobody else listens there.
lab_address=127.$((64 + $$ / 65536)).$(($$ / 256 % 256)).$(($$ % 256))
lab_base=20000
lab_hub=
# 1: the data are on file systems of their own, in memory, so that they can be full.
lab_small=0
declare -a lab_host raled_pid agent_pid lab_tools=(nc setpriv setsid timeout)

# lab_need: PostgreSQL and the tools are there, and the daemons, or they can be built.
lab_need() {
  [[ -x $lab_bin/postgres ]] || {
    printf '%s: no PostgreSQL in %s: apt-get install postgresql-15, or set RALE_PG_BIN to where another one is\n' "$lab_name" "$lab_bin" >&2
    return 1
  }
  [[ -f $lab_root/raled/target/raled.jar && -f $lab_root/ralectrl/target/ralectrl.jar ]] || {
    command -v mvn >/dev/null || {
      printf '%s: mvn is missing: install Maven 3.10 or later, and JDK 25\n' "$lab_name" >&2
      return 1
    }
    printf '%s: building RALE: mvn -q package -Dquick\n' "$lab_name"
    (cd "$lab_root" && mvn -q -B -ntp package -Dquick) || return 1
  }
  local tool
  for tool in "${lab_tools[@]}"; do
    command -v "$tool" >/dev/null || {
      printf '%s: %s is missing: apt-get install netcat-openbsd util-linux coreutils procps\n' "$lab_name" "$tool" >&2
      return 1
    }
  done
}

# lab_as NODE COMMAND...: replaces this process by the command, unprivileged, in the node's namespace.
lab_as() {
  local node=$1
  shift
  local -a before=()
  [[ -z $lab_hub ]] || before+=(ip netns exec "$lab_hub-$node")
  ((EUID != 0)) || before+=(setpriv --reuid "$lab_user" --regid "$lab_group" --clear-groups)
  cd / || exit 1
  # Below nohup nobody could be told to reload.
  exec env --default-signal=HUP HOME="$lab_work" "${before[@]}" "$@"
}

# lab_make NAME: the directory and the user; namespaces if they can be had and lab_cut is yes.
lab_make() {
  lab_work=$(mktemp -d "/tmp/rale-$1.XXXXXX") || return 1
  lab_user=$(id -un) lab_group=$(id -gn)
  if ((EUID == 0)); then
    lab_user=postgres lab_group=postgres
    id postgres >/dev/null 2>&1 || lab_user=nobody lab_group=nogroup
    setpriv --reuid "$lab_user" --regid "$lab_group" --clear-groups test -r "$lab_root/raled/target/raled.jar" || {
      printf '%s: the servers run as %s, who cannot read %s: move it to a directory such as /opt, or run this without root\n' \
        "$lab_name" "$lab_user" "$lab_root" >&2
      rmdir "$lab_work"
      return 1
    }
    chown "$lab_user:$lab_group" "$lab_work"
  fi
  chmod 755 "$lab_work"
  lab_cut_why=
  if [[ ${lab_cut-no} == yes ]]; then lab_network; fi
  local n members=
  for n in 1 2 3; do
    lab_host[n]=$lab_address
    [[ -z $lab_hub ]] || lab_host[n]=10.77.0.$n
    members+="${members:+, }$n:n$n:${lab_host[n]}:$((lab_base + n)):$((lab_base + 10 + n))"
  done
  for n in 1 2 3; do
    mkdir -p "$lab_work/n$n/run" "$lab_work/n$n/pg"
    ((lab_small == 0)) || mount -t tmpfs -o size=4g,mode=700 rale-lab "$lab_work/n$n/pg" || return 1
    cat >"$lab_work/n$n/raled.conf" <<CONF
node_id = $n
node_name = n$n
node_ip = ${lab_host[n]}
rale_port = $((lab_base + n))
dstore_port = $((lab_base + 10 + n))
path = $lab_work/n$n/db
cluster_members = $members
communication_socket = $lab_work/n$n/rale.sock
raled_log_destination = stderr
dstore_log_destination = stderr
comm_log_destination = stderr
CONF
    lab_configure "$n"
    ((EUID != 0)) || chown -R "$lab_user:$lab_group" "$lab_work/n$n"
  done
  # A laboratory of one machine: who reaches it is let in.
  printf '%s\n' 'local all all trust' 'host all all 127.0.0.0/8 trust' 'host all all 10.77.0.0/24 trust' \
    'host replication all 127.0.0.0/8 trust' 'host replication all 10.77.0.0/24 trust' >"$lab_work/hba"
}

lab_network() {
  if ((EUID != 0)); then
    lab_cut_why='not root'
  elif ! command -v ip >/dev/null; then
    lab_cut_why='there is no ip (iproute2)'
  else
    lab_hub=rpg$$
    if ! {
      ip netns add "$lab_hub" && ip -n "$lab_hub" link add br0 type bridge && ip -n "$lab_hub" link set br0 up
    } 2>"$lab_work/network"; then
      lab_cut_why=$(tail -n 1 "$lab_work/network")
      ip netns del "$lab_hub" 2>/dev/null
      lab_hub=
      return
    fi
    local n
    for n in 1 2 3; do
      ip netns add "$lab_hub-$n"
      ip -n "$lab_hub" link add "v$n" type veth peer name eth0 netns "$lab_hub-$n"
      ip -n "$lab_hub" link set "v$n" master br0 up
      ip -n "$lab_hub-$n" addr add "10.77.0.$n/24" dev eth0
      ip -n "$lab_hub-$n" link set eth0 up
      ip -n "$lab_hub-$n" link set lo up
    done
  fi
}

lab_cut() { ip -n "$lab_hub" link set "v$1" down; }
lab_heal() { ip -n "$lab_hub" link set "v$1" up; }

# lab_full NODE: no room is left beside its data, but for a page or two.
lab_full() {
  local used
  used=$(df -k --output=used "$lab_work/n$1/pg" | tail -n 1) || return 1
  mount -o "remount,size=$((used + 8))k" "$lab_work/n$1/pg"
}
lab_room() { mount -o remount,size=4g "$lab_work/n$1/pg"; }

# lab_raled NODE [OPTION...]
lab_raled() {
  (RALE_JAVA_OPTS=-Xmx$lab_heap lab_as "$1" setsid "$lab_root/scripts/raled" --config "$lab_work/n$1/raled.conf" \
    --pid-file "$lab_work/n$1/raled.pid" "${@:2}") >>"$lab_work/n$1/raled.log" 2>&1 3>&- </dev/null &
  raled_pid[$1]=$!
  disown
}

lab_sql() { timeout -s KILL "${3:-3}" "$lab_bin/psql" -XqAt -v ON_ERROR_STOP=1 -h "$lab_work/n$1/run" -p $((lab_base + 20 + $1)) -U postgres -d postgres -c "$2" 2>&1; }

# The processes of PostgreSQL of a node, whoever is their parent. Without another process for each: on a busy machine
# that takes many seconds.
lab_postgres() {
  local path name
  for path in /proc/[0-9]*; do
    [[ $path/cwd -ef $lab_work/n$1/pg/data ]] && read -r name <"$path/comm" && [[ $name == postgres ]] && printf '%s ' "${path#/proc/}"
  done 2>/dev/null
  true
}

# The processes that have inherited the environment of lab_as. Those of PostgreSQL overwrite theirs.
lab_descendants() {
  [[ -z $lab_work ]] || { grep -lszxF "HOME=$lab_work" /proc/[0-9]*/environ || :; } | cut -d / -f 3
}

# lab_end: every process that was started here, and the namespaces; the directory unless told to keep it.
lab_end() {
  local n pid
  for n in 1 2 3; do
    for pid in ${agent_pid[n]-} ${raled_pid[n]-}; do
      kill -CONT "$pid" && kill -KILL "$pid"
    done 2>/dev/null
    [[ ! -f $lab_work/n$n/pg/data.rale/guard ]] || kill -CONT "$(<"$lab_work/n$n/pg/data.rale/guard")" 2>/dev/null
  done
  sleep 1
  # A guard and its helpers outlive their agent, and would write to the directory while it is removed.
  local until=$((SECONDS + 30))
  while pid=$(lab_descendants) && [[ -n $pid ]] && ((SECONDS < until)); do
    # shellcheck disable=SC2086 # ids
    kill -KILL $pid 2>/dev/null
  done
  for n in 1 2 3; do
    pid=$(lab_postgres "$n")
    # shellcheck disable=SC2086 # ids
    [[ -z $pid ]] || kill -KILL $pid 2>/dev/null
    [[ -z $lab_hub ]] || ip netns del "$lab_hub-$n" 2>/dev/null
  done
  [[ -z $lab_hub ]] || ip netns del "$lab_hub" 2>/dev/null
  if ((lab_small)); then
    for n in 1 2 3; do
      # What is kept is kept on the disk, but for the data.
      [[ ${1-} != keep ]] || cp -r "$lab_work/n$n/pg/data.rale" "$lab_work/n$n/state"
      umount -l "$lab_work/n$n/pg"
    done 2>/dev/null
  fi
  [[ -z $lab_work || ${1-} == keep ]] || rm -rf "$lab_work"
}
