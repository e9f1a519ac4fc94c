# shellcheck shell=bash
# What must not disturb a primary with fast failover.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one

# writes_for SECONDS: waits for an insert that is made that much later.
writes_for() { within_s $(($1 + 10)) acked_since $(($(now) + $1 * 1000)) || { echo 'writes have stopped'; return 1; }; }

# undisturbed NODE START SINCE: it is the same primary, and writes never paused for long since then.
undisturbed() {
  local gap
  gap=$(longest_gap $(($3 + 2000)))
  if ! takes_writes "$1" || [[ $(start_time "$1") != "$2" ]]; then
    echo "n$1 was replaced or restarted"
    return 1
  fi
  ((gap < 2500)) || { echo "writes paused for $gap ms"; return 1; }
  began=$(now)
}

fault_no_store() {
  local n=$1 was since failed=0
  was=$(start_time "$n")
  writes_for 1 || return 1
  since=$(now)
  lab_raled_all STOP
  writes_for $((2 * lab_ttl)) || failed=1
  lab_raled_all CONT
  ((failed == 0)) && writes_for 3 && undisturbed "$n" "$was" "$since"
}

fault_pauses() {
  local n=$1 m was since failed=0
  was=$(start_time "$n")
  writes_for 1 || return 1
  since=$(now)
  for m in $lab_servers; do
    signal STOP "${agent_pid[m]}"
    writes_for 3 || failed=1
    signal CONT "${agent_pid[m]}"
    writes_for 1 || failed=1
  done
  for m in 1 2 3; do
    signal KILL "${raled_pid[m]}"
    within_s 10 lab_gone "${raled_pid[m]}"
    lab_raled "$m"
    within_s 60 raled_says "$m" 'GET pg/lab/sync' || failed=1
  done
  ((failed == 0)) && undisturbed "$n" "$was" "$since"
}

fault_quorum() {
  local n=$1 was since failed=0
  was=$(start_time "$n")
  writes_for 1 || return 1
  since=$(now)
  lab_cut "$sync"
  writes_for $((lab_ttl + 3)) || failed=1
  lab_heal "$sync"
  ((failed == 0)) && undisturbed "$n" "$was" "$since"
}
