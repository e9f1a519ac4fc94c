# shellcheck shell=bash
# A rolling upgrade of raled and rale-pg, during which each release takes over from the other.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one

# runs_checkout PID DIR: the process has a jar of that checkout open.
runs_checkout() { [[ -n $(find "/proc/$1/fd" -lname "$2/rale*/target/*.jar") ]]; }

# The cluster accepts writes, and the status command of each release finds it healthy.
upgrade_check() {
  local m
  settle 90
  within_s 20 acked_since "$(now)" || fail 'writes have stopped during the upgrade'
  for m in $lab_servers; do
    runs_checkout "${agent_pid[m]}" "${lab_program[m]%/scripts/*}" || fail "the agent of n$m runs the wrong release"
    within_s 30 lab_pg "$m" status || fail "rale-pg status fails on n$m: $(lab_pg "$m" status 2>&1)"
  done
}

# upgrade_node NODE: restarts its raled and its agent from this checkout. PostgreSQL must keep running.
upgrade_node() {
  local n=$1 started
  runs_checkout "${raled_pid[n]}" "$lab_older_root" || fail "raled of n$n does not run the older release"
  lab_release "$n" "$lab_root"
  started=$(start_time "$n")
  signal TERM "${raled_pid[n]}"
  within_s 30 lab_gone "${raled_pid[n]}" || fail "raled of n$n does not stop"
  lab_raled "$n"
  within_s 60 raled_says "$n" 'GET pg/lab/timeline' || fail "the upgraded raled of n$n does not answer"
  ((n > servers)) || agent_again "$n" USR1 || fail "the upgraded agent of n$n does not start"
  upgrade_check
  ((n > servers)) || [[ $(start_time "$n") == "$started" ]] || fail "the upgrade restarted PostgreSQL on n$n"
}

other_takes_writes() {
  local m
  for m in $lab_servers; do
    if ((m != $1)) && takes_writes "$m"; then return 0; fi
  done
  return 1
}

fault_upgrade() {
  local first=$(($1 % servers + 1)) m
  upgrade_node "$first"

  lab_pg "$1" switchover --to "pg-$first" || return 1
  upgrade_check
  ((who == first)) || fail "the upgraded n$first did not become primary"

  signal KILL "${agent_pid[first]}" "$(lab_postgres "$first")"
  within_s $((lab_ttl + 10)) other_takes_writes "$first" || fail 'no older agent took over'
  lab_agent "$first"
  upgrade_check

  for m in 1 2 3; do
    ((m == first)) || upgrade_node "$m"
  done
  began=$(now)
}
