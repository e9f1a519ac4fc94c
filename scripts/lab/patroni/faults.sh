# shellcheck shell=bash
# The faults of scripts/lab/patroni/faults.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one
# shellcheck disable=SC2046 # ids

# How often a watchdog has reset a machine.
resets=0

# machine_up NODE: what does not run there is started; what stands still goes on.
machine_up() {
  local n=$1
  # shellcheck disable=SC2086 # ids
  kill -CONT ${raled_pid[n]-} ${agent_pid[n]-} $(lab_postgres "$n") 2>/dev/null
  kill -0 "${raled_pid[n]-}" 2>/dev/null || lab_raled "$n"
  kill -0 "${agent_pid[n]-}" 2>/dev/null || lab_agent "$n"
  # For the watchdog, which is another process.
  printf '%s %s\n' "${raled_pid[n]}" "${agent_pid[n]}" >"$lab_work/n$n/pids"
}

# machine_down SIGNAL NODE: to all that runs there.
machine_down() {
  local pids
  read -r pids <"$lab_work/n$2/pids"
  # shellcheck disable=SC2086 # ids
  kill "-$1" $pids $(lab_postgres "$2") 2>/dev/null
}

# watchdog NODE: Patroni sets its time and reports to it as to a device, while it keeps a primary. If the time is over it
# resets the machine, also one that stands still.
watchdog() {
  local n=$1 seconds='' byte setting
  while :; do
    if read -rn 1 ${seconds:+-t "$seconds"} byte; then
      case $byte in
        C)
          read -r setting
          seconds=${setting#timeout=}
          ;;
        V) seconds= ;;
      esac
    else
      machine_down KILL "$n"
      printf 'n%s is reset at %s\n' "$n" "$(now)" >>"$lab_work/resets"
      : >"$lab_work/n$n/reset"
      seconds=
    fi
  done <>"$lab_work/n$n/watchdog"
}

machines_begin() {
  local n
  for n in 1 2 3; do
    machine_up "$n"
    watchdog "$n" &
    watchers+=($!)
  done
}

# Machines that a watchdog has reset start again.
reset_again() {
  local n
  for n in 1 2 3; do
    if [[ -e $lab_work/n$n/reset ]]; then
      rm "$lab_work/n$n/reset"
      ((resets += 1))
      machine_up "$n"
    fi
  done
}

# links_cut NODE: those of its raled to the others alone; Patroni still reaches it from everywhere.
links_cut() {
  local ports="$((lab_base + 1))-$((lab_base + 19))" hook
  for hook in input output; do
    ip netns exec "$lab_hub-$1" nft "add table inet cut; add chain inet cut $hook { type filter hook $hook priority 0; };
      add rule inet cut $hook meta $([[ $hook == input ]] && echo iifname || echo oifname) eth0 th dport $ports drop;
      add rule inet cut $hook meta $([[ $hook == input ]] && echo iifname || echo oifname) eth0 th sport $ports drop" || return 1
  done
}
links_heal() { ip netns exec "$lab_hub-$1" nft delete table inet cut; }

# switched [OPTION...]
switched() {
  lab_ctl "$hurt" switchover --leader "pg-$hurt" "$@" --force lab >"$lab_work/switched" 2>&1
  grep -q 'Successfully switched over' "$lab_work/switched" || { cat "$lab_work/switched"; return 1; }
}

leads() { settled && ((who == $1)); }

# nosync NODE true|false: whether that standby declines to be the synchronous one.
nosync() {
  sed -i '/^tags:/d' "$lab_work/n$1/patroni.yml"
  echo "tags: {nosync: $2}" >>"$lab_work/n$1/patroni.yml"
  kill -HUP "${agent_pid[$1]}"
}

# switch_to NODE: makes that standby the synchronous one, and then the primary.
switch_to() {
  local other=$((6 - who - $1))
  hurt=$who
  nosync "$other" true
  [[ $lab_sync == off ]] || within_s 90 lab_synchronous "$1" || { echo "n$1 does not become synchronous"; return 1; }
  within_s 30 switched --candidate "pg-$1" || return 1
  nosync "$other" false
  within_s 120 leads "$1"
}

# store NODE PROGRAM ARGUMENT...: runs raled or ralectrl with the configuration of that node.
store() {
  (RALE_JAVA_OPTS=-Xmx$lab_heap lab_as "$1" "$lab_root/scripts/$2" --config "$lab_work/n$1/raled.conf" "${@:3}")
}

has_ended() { ! kill -0 "$1" 2>/dev/null; }

has_no_primary() {
  local n
  for n in 1 2 3; do [[ $(lab_sql "$n" 'select pg_is_in_recovery()') == t ]] || return 1; done
}

# offline_demotions NODE: how often its Patroni has given up for lack of the store.
offline_demotions() { grep -c 'Demoting self (offline)' "$lab_work/n$1/agent.log"; }

# restore_store FAULT: restores a backup whose leader and synchronous standby are both standbys by then.
restore_store() {
  local n backup=$lab_work/n1/backup$round next=$((who % 3 + 1))
  ! lab_synchronous "$next" || next=$((next % 3 + 1))
  store 1 ralectrl --timeout 60 BACKUP "$backup" && switch_to "$next" || return 1
  hurt=$who
  demotions=$(offline_demotions "$hurt")
  kill -KILL "${raled_pid[@]}"
  for n in 1 2 3; do within_s 30 has_ended "${raled_pid[n]}" || return 1; done
  [[ $1 != *-late ]] || within_s $((lab_ttl * 3)) has_no_primary || { echo 'a primary goes on without raled'; return 1; }
  # In one start, so that the primary outlasts it.
  lab_raled 1 --restore "$backup" --replace
  machine_up 1
  store 1 ralectrl --timeout 60 STATUS --wait || return 1
  # While a node rejoins, the store may have no majority. So the servers first get two loops with the restored keys.
  sleep $((2 * lab_loop_wait))
  for n in 2 3; do
    store "$n" raled --pid-file "$lab_work/n$n/raled.pid" --rejoin --replace --exit-when-done \
      --server "${lab_host[1]}:$((lab_base + 11))" || return 1
    machine_up "$n"
  done
  # Until the restored leases have ended, a key of the backup could still mislead a server.
  sleep "$lab_ttl"
}

# do_fault FAULT: to the node $hurt, for $long seconds, until all is as before.
do_fault() {
  local what=$1 until
  hurt=$who
  case $what in
    *-leader) hurt=$leader ;;
    # The one that Patroni asks first, if it can be.
    *-follower) ((leader != who)) || hurt=$((who % 3 + 1)) ;;
    *-standby)
      hurt=$(lab_sql "$who" "select application_name from pg_stat_replication order by sync_state = 'sync' desc limit 1")
      hurt=${hurt#pg-}
      [[ $hurt == [123] ]] || { echo "no standby of the laboratory streams from n$who"; return 1; }
      ;;
  esac
  case $what in
    kill-leader | kill-follower) kill -KILL "${raled_pid[hurt]}" ;;
    stop-leader | stop-follower) kill -STOP "${raled_pid[hurt]}" ;;
    cut-leader | cut-follower) links_cut "$hurt" ;;
    kill-majority) kill -KILL "${raled_pid[hurt]}" "${raled_pid[hurt % 3 + 1]}" ;;
    kill-patroni) kill -KILL "${agent_pid[hurt]}" ;;
    stop-patroni) kill -STOP "${agent_pid[hurt]}" ;;
    kill-postgres) kill -KILL $(lab_postgres "$hurt") ;;
    stop-postgres) kill -STOP $(lab_postgres "$hurt") ;;
    kill-machine | kill-standby) machine_down KILL "$hurt" ;;
    stop-machine) machine_down STOP "$hurt" ;;
    cut-machine | cut-standby) lab_cut "$hurt" ;;
    full-disk) lab_full "$hurt" ;;
    slow-raled)
      until=$((SECONDS + long))
      while ((SECONDS <= until)); do
        kill -STOP "${raled_pid[@]}"
        sleep 0.1
        kill -CONT "${raled_pid[@]}"
        sleep 0.1
      done
      ;;
    # It may be refused while Patroni is busy with the end of the last fault.
    switchover) within_s 30 switched ;;
    restore-*) restore_store "$what" ;;
  esac || return 1
  [[ $what == switchover || $what == slow-raled ]] || sleep "$long"
  case $what in
    cut-leader | cut-follower) links_heal "$hurt" ;;
    cut-*) lab_heal "$hurt" ;;
    full-disk) lab_room "$hurt" ;;
  esac || return 1
  machine_up "$hurt"
  [[ $what != kill-majority ]] || machine_up $((hurt % 3 + 1))
}
