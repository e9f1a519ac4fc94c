# shellcheck shell=bash
# Starts and ends the cluster of one run.
# shellcheck disable=SC2034,SC2154,SC1091 # variables shared with the other files, each checked by itself

# answers NODE QUERY TEXT
answers() { [[ $(lab_sql "$1" "$2") == "$3" ]]; }

# Sets $primary to the store's leader.
store_elected() { primary=$(store_leader 1) && [[ -n $primary ]]; }

# patiently SECONDS COMMAND...: like within_s, but leaves the processors to what it waits for.
patiently() {
  local until=$((SECONDS + $1))
  shift
  until "$@"; do
    ((SECONDS < until)) || return 1
    sleep 0.2
  done
}

has_data() { [[ -d $lab_work/n$1/pg/data/base ]]; }

# cluster_begin SERVERS: the store's leader becomes $primary, because its agent starts first. Clients get the machine "c".
cluster_begin() {
  local n
  lab_make bench || fail 'could not create a temporary directory'
  [[ -n $lab_hub ]] || fail "could not create network namespaces: $lab_cut_why"
  {
    ip netns add "$lab_hub-c" \
      && ip -n "$lab_hub" link add vc type veth peer name eth0 netns "$lab_hub-c" \
      && ip -n "$lab_hub" link set vc master br0 up \
      && ip -n "$lab_hub-c" -batch - <<<$'addr add 10.77.0.9/24 dev eth0\nlink set eth0 up\nlink set lo up'
  } || fail "could not create the clients' network namespace"
  for n in 1 2 3; do
    [[ ${fault-} != *disk* ]] || disk_make "$n" || fail 'could not mount a file system on a loop device'
    system_configure "$n"
    store_start "$n"
  done
  patiently 120 store_elected || fail 'the store elected no leader'
  lab_servers="$primary $((primary % 3 + 1))"
  (($1 == 2)) || lab_servers='1 2 3'
  lab_agent "$primary"
  patiently 120 has_data "$primary" || fail "n$primary created no database"
  for n in $lab_servers; do ((n == primary)) || lab_agent "$n"; done
  patiently 180 system_ready || fail 'no standby became synchronous'
  patiently 120 answers "$primary" "select count(*) from pg_stat_replication where state = 'streaming'" $(($1 - 1)) \
    || fail 'not all standbys stream'
}

# power_off NODE: kills every process of the machine.
power_off() {
  # shellcheck disable=SC2046 # ids
  kill -KILL $(ip netns pids "$lab_hub-$1") 2>/dev/null
}

# cluster_end keep|'': with or without keeping the logs.
cluster_end() {
  local n
  [[ -n $lab_work ]] || return 0
  disks_thaw
  clients_end
  if [[ -n $lab_hub ]]; then
    for n in c 1 2 3; do power_off "$n"; done 2>/dev/null
    ip netns del "$lab_hub-c" 2>/dev/null
  fi
  for n in 1 2 3; do on_disk "$n" umount -l "$lab_work/n$n/run"; done
  agent_pid=() raled_pid=()
  lab_end "$1"
  lab_work=
}
