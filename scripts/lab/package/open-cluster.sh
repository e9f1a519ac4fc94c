# shellcheck shell=bash
# Upgrades a hand-made cluster of release 0.8, which serves every host, under a client on a fourth machine.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

open_cluster() {
  local from=$open_release older=$open_package machine started line
  local -A old_pid
  configure_older_by_hand 'shared_secret = "a secret that every user can read"'
  say "the agent of pg2 changes to TCP, and a client on dr1 writes through pg2 alone"
  sed -i "s|unix:[^ ]*|${address[pg2]}:7401|" "$work/machines/pg2/etc/rale/rale-pg.conf"
  logged pg2 sh -c 'systemctl stop rale-pg && systemctl start rale-pg'
  synchronous
  boot dr1
  keep_putting &
  puts_go_on
  started=$(start_time pg1)
  for machine in "${machines[@]}"; do old_pid[$machine]=$(main_pid "$machine" raled); done

  say 'the upgrade halts for the secret'
  everywhere halts apt-get -q -y install "$package"
  grep -qx SupplementaryGroups=rale "$work/machines/pg1/etc/systemd/system/rale-pg.service.d/groups.conf" ||
    fail 'a reboot would cut off the agent of pg1'
  [[ ! -e $work/machines/pg2/etc/systemd/system/rale-pg.service.d ]] || fail 'the agent of pg2 keeps the group'
  for machine in "${machines[@]}"; do
    said "$machine" 'read or write /etc/rale/raled.conf'
    logged "$machine" sh -c "$(sed -n 's/^ *hint: Run: //p' "$work/output.$machine" | tr -d '\r')"
  done
  logged witness chmod 600 /etc/rale/raled.conf
  refused 'the service could not read' at witness rale-restart
  logged witness chmod 640 /etc/rale/raled.conf

  say 'the upgrade halts for the client, on every machine'
  everywhere halts dpkg --configure rale
  cat "$work/output.witness"
  for machine in "${machines[@]}"; do
    line=$(grep '^trusted_networks' "$work/output.$machine") || true
    [[ $line == "trusted_networks = ${address[dr1]}" ]] || fail "$machine has printed the line \"$line\""
    [[ $(main_pid "$machine" raled) == "${old_pid[$machine]}" ]] || fail "$machine was restarted"
    echo "$line" >>"$work/machines/$machine/etc/rale/raled.conf"
  done

  say 'with the printed line, the upgrade ends'
  everywhere logged dpkg --configure rale
  for machine in "${machines[@]}"; do current "$machine" raled || fail "$machine still runs the older version"; done
  for machine in pg1 pg2; do within 30 current $machine rale-pg; done
  synchronous
  puts_go_on
  ! grep -v -e '^OK' -e '^ERROR.*\(leader\|shutting down\|outcome\|starting\)' "$work/puts" || fail 'the client was refused'
  say "the client was never refused, in $(wc -l <"$work/puts") requests"
  [[ $(start_time pg1) == "$started" ]] || fail 'the upgrade restarted PostgreSQL'
  leave_unit_group
  no_row_lost
  [[ $(bash -c "$(put_through pg2)") == *10.0.0.254*trusted_networks* ]] || fail 'another host is not refused'
}

# halts MACHINE COMMAND...
halts() {
  ! at "$@" </dev/null >"$work/output.$1" 2>&1 || fail "the upgrade has not halted on $1"
  said "$1" 'nothing was restarted'
}

# put_through MACHINE: prints a script that writes a key over a new connection, and prints the reply.
put_through() { echo "exec 3<>/dev/tcp/${address[$1]}/7401 && echo 'PUT a b' >&3 && timeout 20 head -n 1 <&3"; }

keep_putting() {
  while [[ ! -e $work/enough ]]; do
    at dr1 bash -c "$(put_through pg2)" 2>/dev/null || true
    sleep 0.2
  done >"$work/puts"
}
puts_exceed() { (($(grep -c '^OK' "$work/puts") > $1)); }
puts_go_on() { within 60 puts_exceed "$(grep -sc '^OK' "$work/puts" || true)+2"; }

# The standby's PostgreSQL has inherited the group from the former unit, and the primary's agent still needs it.
leave_unit_group() {
  logged pg1 ralectrl DOCTOR
  said pg1 'groups.conf gives the agent the group rale'
  logged pg2 ralectrl DOCTOR
  said pg2 'processes of rale-pg have the group rale'
  logged pg2 sh -c 'systemctl stop rale-pg && systemctl start rale-pg'
  synchronous
  logged pg2 ralectrl DOCTOR
  ! grep 'group rale' "$work/output.pg2" || fail 'pg2 still has the group'
}
