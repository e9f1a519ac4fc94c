# shellcheck shell=bash
# Debian machines as containers, each with its own systemd, disk and network, for scripts/package-trial.
# shellcheck disable=SC2034,SC2154 # variables of the scripts that read this one

machines=(pg1 pg2 witness)
# A second site has a network of its own. The trial routes between the two, and its client is on both.
second_site=(dr1 dr2 dr-witness)
declare -A address=([pg1]=10.0.0.1 [pg2]=10.0.0.2 [witness]=10.0.0.3 [dr1]=10.0.1.1 [dr2]=10.0.1.2 [dr-witness]=10.0.1.3)
# What new disks start with, in $cache.
system=debian
# The process id of each running machine's systemd.
declare -A init=()

# within SECONDS COMMAND...: repeats it until it succeeds.
within() {
  local end=$((SECONDS + $1)) pause=1
  shift
  until "$@" >"$work/attempt.$BASHPID" 2>&1; do
    ((SECONDS < end)) || { cat "$work/attempt.$BASHPID" >&2; fail "not in time: $*"; }
    sleep "0.$pause"
    pause=$((pause < 9 ? pause + 1 : 9))
  done
}

# at MACHINE COMMAND...: runs it there as root.
at() {
  local machine=$1
  shift
  nsenter --target "${init[$machine]}" --all env -i -C /root PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root \
    DEBIAN_FRONTEND=noninteractive "$@"
}

# everywhere FUNCTION ARGUMENT...: calls FUNCTION MACHINE ARGUMENT... for all machines at the same time.
everywhere() {
  local machine job jobs=()
  for machine in "${machines[@]}"; do
    "$1" "$machine" "${@:2}" &
    jobs+=($!)
  done
  for job in "${jobs[@]}"; do wait "$job" || fail "$* failed"; done
}

# copy MACHINE PATH MACHINE [PATH]
copy() { cp -a "$work/machines/$1$2" "$work/machines/$3${4-$2}"; }

# Called once, in the trial's own namespaces.
make_network() {
  local network
  mount -t tmpfs tmpfs /run
  mkdir -p /run/netns "$work/disks" "$work/machines"
  # In memory, so that what else uses this machine's disk can't slow a sync down.
  mount -t tmpfs tmpfs "$work/disks"
  # Shared, so that scp on a running machine finds a disk that is mounted later.
  mount -t tmpfs --make-shared tmpfs "$work/machines"
  ip link set lo up
  for network in 10.0.0 10.0.1; do
    ip link add $network type bridge
    ip address add $network.254/24 dev $network
    ip link set $network up
  done
  connect_sites
}

connect_sites() { echo 1 >/proc/sys/net/ipv4/ip_forward; }
# The packets vanish, as on a cut line.
disconnect_sites() { echo 0 >/proc/sys/net/ipv4/ip_forward; }

# new_disk NAME: a bare Debian, with the packages in /root.
new_disk() {
  local root=$work/machines/$1 disk machine
  disk=$(mktemp -d "$work/disks/XXXXXX")
  mkdir -p "$root" "$disk/upper" "$disk/work"
  mount -t overlay overlay -o "lowerdir=$cache/$system,upperdir=$disk/upper,workdir=$disk/work" "$root"
  cp "$work/package/${package##*/}" "$root/root/"
  echo "$1" >"$root/etc/hostname"
  {
    echo '127.0.0.1 localhost'
    for machine in "${!address[@]}"; do echo "${address[$machine]} $machine"; done
  } >"$root/etc/hosts"
  install -m 755 /dev/stdin "$root/usr/local/bin/scp" <<'END'
#!/bin/bash
# Stands in for scp: MACHINE:PATH is a file on that machine's disk.
for word; do
  word=${word#root@}
  case $word in
    *:/*) word=/mnt/${word/:/} ;;
    *:*) word=/mnt/${word/://root/} ;;
  esac
  words+=("$word")
done
exec cp "${words[@]}"
END
}

# boot MACHINE...: with the disk that it had, or else as a bare machine.
boot() {
  local machine group network
  for machine; do
    network=${address[$machine]%.*}
    mountpoint -q "$work/machines/$machine" || new_disk "$machine"
    ip netns add "$machine"
    # A fixed hardware address keeps the neighbours' caches valid.
    ip link add "$machine" type veth peer name eth0 address "02:00:00:00:0${network##*.}:0${address[$machine]##*.}" netns "$machine"
    ip link set "$machine" master "$network" up
    ip -n "$machine" address add "${address[$machine]}/24" dev eth0
    ip -n "$machine" link set eth0 up
    ip -n "$machine" link set lo up
    ip -n "$machine" route add default via "$network.254"
    (
      # Otherwise the machines' units of the same name would share one control group.
      for group in "${control_groups[@]}"; do
        mkdir -p "$group/$machine.$BASHPID"
        echo "$BASHPID" >"$group/$machine.$BASHPID/cgroup.procs"
      done
      SYSTEMD_NSPAWN_TMPFS_TMP=0 exec systemd-nspawn --quiet --directory="$work/machines/$machine" --boot --register=no \
        --keep-unit --link-journal=no --resolv-conf=off --timezone=off --bind="$work/machines:/mnt" --machine="$machine" \
        --network-namespace-path="/run/netns/$machine" ${earlier_postgresql:+"--bind-ro=${earlier_postgresql%/*}"}
    ) </dev/null >"$work/console.$machine" 2>&1 &
    # While it sets the machine up, systemd-nspawn has a second child.
    within 30 pgrep --parent $! --exact systemd
    init[$machine]=$(pgrep --parent $! --exact systemd)
  done
  for machine; do within 90 at "$machine" systemctl is-active --quiet multi-user.target; done
}

# power_off MACHINE: the cable goes first, so that no connection is closed.
power_off() {
  local nspawn
  nspawn=$(ps -o ppid= -p "${init[$1]}")
  ip link delete "$1"
  kill -KILL "${init[$1]}"
  wait $((nspawn)) || true
  ip netns delete "$1"
  unset "init[$1]"
}

# discard MACHINE: its disk is lost.
discard() {
  [[ -z ${init[$1]-} ]] || power_off "$1"
  ! mountpoint -q "$work/machines/$1" || umount --lazy "$work/machines/$1"
}

main_pid() { at "$1" systemctl show --value -p MainPID "$2"; }

# logged MACHINE COMMAND...: runs it there, keeps its output in $work/output.MACHINE and $record, and shows that if it fails.
logged() {
  local code=0
  at "$@" </dev/null >"$work/output.$1" 2>&1 || code=$?
  printf '%s# %s\n%s\n(exit code %d)\n\n' "$1" "${*:2}" "$(<"$work/output.$1")" $code >>"$record"
  ((code == 0)) || { tail -n 40 "$work/output.$1" >&2; fail "on $1: ${*:2}"; }
}
said() { grep -q -e "$2" "$work/output.$1" || { tail -n 40 "$work/output.$1" >&2; fail "the output on $1 lacks \"$2\""; }; }
apt_get() { logged "$1" apt-get -q -y "${@:2}"; }

show_logs() {
  local machine
  for machine in "${!init[@]}"; do
    say "the end of the logs of $machine:"
    at "$machine" journalctl --no-pager -n 50 -u raled -u rale-pg || true
    at "$machine" tail -n 10 /var/log/rale-pg/postgresql.log || true
  done >&2
}
