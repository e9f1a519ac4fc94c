# shellcheck shell=bash
# One run: a cluster, a fault, and the verdict.
# shellcheck disable=SC2034,SC2154,SC1091 # variables shared with the other files, each checked by itself

# gap CLIENT SINCE: prints the longest time between two of its commits that ends after that moment, in ms.
gap() {
  sort -n "$lab_work/times.$1" | awk -v since="$2" '
    NR > 1 && $1 >= since && $1 - last > most { most = $1 - last }
    { last = $1 }
    END { printf "%.0f", most }'
}

# slow_for CLIENT SINCE: prints the time from that moment to the end of its last pause of over 0.4 s, in ms.
slow_for() {
  sort -n "$lab_work/times.$1" | awk -v since="$2" '
    NR > 1 && $1 >= since && $1 - last > 400 { ms = $1 - since }
    { last = $1 }
    END { printf "%.0f", ms }'
}

# Whether each client has made 25 commits in the last 2 s. Sets $waiting.
all_fast() {
  for waiting in $clients; do
    tail -n 25 "$lab_work/times.$waiting" | awk -v since=$(($(now) - 2000)) '$1 < since { exit 1 }' || return 1
  done
}

# Prints how many answers a primary gave after a later one had given its first.
stale_reads() {
  sort_intervals >"$lab_work/intervals"
  awk 'FILENAME ~ /intervals$/ { if (FNR > 1) replaced[before] = $1; before = $5; next }
    $1 == "poll" && $4 == "f" && $2 in replaced && $3 >= replaced[$2] { stale++ }
    $1 == "ack" && $4 in replaced && $3 >= replaced[$4] { stale++ }
    END { print stale + 0 }' "$lab_work/intervals" "$lab_work"/poll[123] "$lab_work"/acks[123]
}

# Starts a cluster under load. An election or a failover meanwhile would make the run an easier one.
prepare() {
  for _ in 1 2 3; do
    cluster_begin "$1"
    clients_begin
    patiently 60 all_write none || fail "the client $waiting could not write before the fault"
    if [[ $(store_leader "$primary") == "$primary" ]] && answers "$primary" 'select pg_is_in_recovery()' f && system_ready; then return; fi
    printf '%s: the leader, the primary or its standbys changed before the fault; the logs are in %s\n' "$lab_name" "$lab_work" >&2
    cluster_end keep
  done
  fail 'three clusters in a row were not stable: is the machine overloaded?'
}

# trial SERVERS FAULT: appends "CLIENT MS LOST STALE" to $results/runs for each client. Fails unless both counts are 0,
# or if a healthy primary was replaced.
trial() {
  local old standby began successor client stale lost ms measure=gap line='' bad=0
  prepare "$1"
  old=$(lab_sql "$primary" "select $judge_started")
  standby=$(lab_sql "$primary" "select right(host(client_addr), 1) from pg_stat_replication
    where sync_state in ('sync', 'quorum') limit 1")
  [[ $standby == [123] ]] || fail 'no standby is synchronous'
  [[ $2 != *slow ]] || measure=slow_for
  began=$(now)
  inject "$2" || fail "the fault \"$2\" could not be caused"
  if [[ $(expected "$2") == new ]]; then
    patiently 120 all_write "$old"
  else
    # A needless failover takes time to show.
    sleep 5
    patiently 120 all_fast
  fi || fail "the client $waiting did not write again within 120 s"
  disks_thaw
  # Writes may stall again while the standbys join, and the old primary may wake up.
  sleep 1.5
  clients_end
  stale=$(stale_reads)
  successor=$(awk 'END { print substr($3, 2) }' "$lab_work/intervals")
  held "$successor"
  for client in $clients; do
    if [[ $client == direct ]]; then cat "$lab_work"/acks[123]; else cat "$lab_work/acks.$client"; fi \
      | cut -d ' ' -f 2 | sort | comm -23 - "$lab_work/held$successor" >"$lab_work/lost.$client"
    lost=$(wc -l <"$lab_work/lost.$client") ms=$("$measure" "$client" "$began")
    printf '%s %s %s %s\n' "$client" "$ms" "$lost" "$stale" >>"$results/runs"
    line+=", $client $ms ms"
    ((lost == 0)) || bad=1 line+=" ($lost ROWS LOST)"
  done
  ((stale == 0)) || bad=1 line+=", $stale STALE READS"
  if [[ $(expected "$2") == same ]] && all_write "$old"; then bad=1 line+=', THE PRIMARY WAS REPLACED OR RESTARTED'; fi
  local kept=$keep
  ((bad == 0)) || kept=keep
  printf '  %s servers, %s, run %s:%s%s\n' "$1" "$2" "$run" "${line#,}" "${kept:+; the logs are in $lab_work}" >&2
  cluster_end "$kept"
  return "$bad"
}
