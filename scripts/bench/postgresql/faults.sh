# shellcheck shell=bash
# The faults. They strike $primary, or $standby, which is synchronous.
# shellcheck disable=SC2034,SC2154 # variables shared with the other files, each checked by itself

stalling=''

# expected FAULT: prints whether the same start of PostgreSQL must accept writes afterwards, a new one, or any.
expected() {
  case $1 in
    standby-* | network-out) echo same ;;
    link-cut) echo any ;;
    *) echo new ;;
  esac
}

# drop NODE MATCH: the machine discards these incoming packets, and the sender gets no error.
drop() {
  ip netns exec "$lab_hub-$1" nft "add table ip fault; add chain ip fault in { type filter hook input priority 0; };
    add rule ip fault in iifname eth0 $2 drop"
}

network_out() {
  local n
  for n in 1 2 3; do drop "$n" '' || return; done
  sleep "$1"
  for n in 1 2 3; do ip netns exec "$lab_hub-$n" nft delete table ip fault || return; done
}

# The link goes first, because a machine that loses power closes no connection.
lose() { lab_cut "$1" && power_off "$1"; }

# shellcheck disable=SC2046 # ids
crash() { kill -KILL $(lab_postgres "$1") 2>/dev/null || :; }

is_off() { ! power_off "$1"; }

power_cut() {
  local n
  for n in 1 2 3; do lab_cut "$n" || return; done
  for n in 1 2 3; do patiently 10 is_off "$n" || return; done
  for n in 1 2 3; do lab_heal "$n" && store_start "$n"; done
  for n in $lab_servers; do lab_agent "$n"; done
}

# disk_make NODE: gives the data a file system of their own, and puts the runtime directory in memory, like /run.
disk_make() {
  local dir=$lab_work/n$1/pg
  truncate -s 1G "$dir.img" && mkfs.ext4 -q -m 0 "$dir.img" && mount -o loop,noinit_itable "$dir.img" "$dir" \
    && rm "$dir.img" && chown "$lab_user:$lab_group" "$dir" \
    && mount -t tmpfs -o "uid=$(id -u "$lab_user"),mode=755" rale-run "$lab_work/n$1/run"
}

# on_disk NODE COMMAND...: runs the command on the node's own file system, and never on the host's.
on_disk() { mountpoint -q "$lab_work/n$1/pg" && "${@:2}" "$lab_work/n$1/pg"; }

fill() {
  fallocate -l 1G "$1/filler" 2>/dev/null
  head -c 32M /dev/zero >"$1/rest" 2>/dev/null
  (($(df -k --output=avail "$1" | tail -n 1) < 1024))
}

# stall NODE: adds a second to each sync of its PostgreSQL and its agent.
stall() {
  strace -f -qq -o "$lab_work/syncs" -e trace=fsync,fdatasync -e inject=fsync,fdatasync:delay_enter=1000000 \
    -p "$(lab_postgres "$1")${agent_pid[$1]}" 2>"$lab_work/strace.err" &
  stalling=$!
  disown
  patiently 10 grep -qs DELAYED "$lab_work/syncs"
}

disks_thaw() {
  local n
  [[ -z $stalling ]] || kill -KILL "$stalling" 2>/dev/null
  stalling=''
  for n in 1 2 3; do on_disk "$n" fsfreeze -u; done 2>/dev/null
}

inject() {
  case $1 in
    lost) lose "$primary" ;;
    cut) lab_cut "$primary" ;;
    killed) crash "$primary" ;;
    switchover) system_switchover >"$lab_work/switchover.log" 2>&1 ;;
    disk-hung) on_disk "$primary" fsfreeze -f ;;
    disk-full) on_disk "$primary" fill ;;
    disk-slow) stall "$primary" ;;
    port-closed) drop "$primary" "tcp dport $((lab_base + 20 + primary))" ;;
    standby-lost) lose "$standby" ;;
    standby-cut) lab_cut "$standby" ;;
    standby-disk-slow) stall "$standby" ;;
    link-cut) drop "$primary" "ip saddr ${lab_host[standby]}" && drop "$standby" "ip saddr ${lab_host[primary]}" ;;
    lost-then-killed) lose "$primary" && sleep 0.4 && crash "$standby" ;;
    power-cut) power_cut ;;
    network-out) network_out 3 ;;
  esac
}
