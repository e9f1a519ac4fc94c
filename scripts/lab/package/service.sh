# shellcheck shell=bash
# What the package and its units promise: upgrade, reload, reboot, stop and removal, on the cluster of docs/start/SETUP.md.
# shellcheck disable=SC2154 # variables of scripts/package-trial

# current MACHINE UNIT [DIR]: whether it runs the installed Java, which is in /usr/lib/rale/DIR. The path of a replaced
# program ends in "(deleted)".
current() {
  local java
  java=$(at "$1" readlink -e "/usr/lib/rale/${3-runtime}/bin/java") &&
    [[ $(at "$1" readlink "/proc/$(main_pid "$1" "$2")/exe") == "$java" ]]
}
forbid_restarts() { install -m 755 /dev/stdin "$work/machines/$1/usr/sbin/policy-rc.d" <<<$'#!/bin/sh\nexit 101'; }
no_process() { ! at "$1" pgrep --uid postgres; }
start_time() { sql "$1" 'select pg_postmaster_start_time()'; }
configuration() { at "$1" sha256sum /etc/rale/{raled,rale-pg}.conf; }

service() {
  local primary standby
  primary=$(primary) standby=$(standby)
  contents "$primary"
  separation "$primary"
  upgrade "$primary"
  refused_java_option "$primary"
  restart_and_reload "$primary"
  reboot "$standby"
  purge "$primary" "$standby"
}

separation() {
  local postmaster
  say 'PostgreSQL has a control group of its own, and the normal priority'
  postmaster=$(at "$1" cat /run/rale-pg/postmaster)
  (($(at "$1" ps -o nice= -p "$postmaster") >= 0)) || fail "PostgreSQL has the agent's priority"
  at "$1" findmnt -t cgroup2 >/dev/null || return 0
  at "$1" grep '^0::.*/rale-pg.service/postgresql$' "/proc/$postmaster/cgroup" || fail 'PostgreSQL has no control group'
}

contents() {
  local program jar exposure root=$work/machines/$1
  say 'the manual pages, licenses, class archives and units'
  for program in $(at "$1" dpkg --listfiles rale | sed -n 's|^/usr/bin/||p'); do
    compgen -G "$root/usr/share/man/man?/$program.?.gz" >/dev/null || fail "$program has no manual page"
  done
  for jar in "$root"/usr/lib/rale/lib/*.jar; do
    jar=${jar##*/}
    [[ $jar != librale-* && $jar != rale-* ]] || continue
    grep -q ":${jar%%-[0-9]*}:" "$root/usr/share/doc/rale/copyright" || fail "no license of $jar is listed"
  done
  for program in raled rale-pg; do
    grep -q '^org/rale/' "$root/usr/lib/rale/$program.classes" || fail "the package lacks the class list of $program"
    at "$1" grep -q "$program-.*\.jsa" "/proc/$(main_pid "$1" $program)/maps" || fail "$program does not use its class archive"
  done
  grep -q 'ready to accept connections' "$root/var/log/rale-pg/postgresql.log" || fail "PostgreSQL's log is not in /var/log"
  # The score itself proves nothing here: a container may lack the right to lower it.
  at "$1" grep -qz ^PG_OOM_ADJUST_FILE= "/proc/$(head -n 1 "$root/var/lib/postgresql/rale/data/postmaster.pid")/environ" \
    || fail 'the backends would inherit the OOM score of the postmaster'
  logged "$1" systemd-analyze verify raled.service rale-pg.service --man=no
  exposure=$(at "$1" systemd-analyze security --no-pager raled.service | sed -n 's/.*exposure level for raled.service: \([0-9]*\).*/\1/p')
  ((exposure < 3)) || fail "systemd-analyze security gives raled.service $exposure, not less than 3"
}

upgrade() {
  local started checksum before machine
  say 'the package is replaced on all machines at once; the witness has a policy-rc.d that forbids restarts'
  started=$(start_time "$1") checksum=$(configuration "$1") before=$(main_pid witness raled)
  forbid_restarts witness
  everywhere apt_get install --reinstall "$package"
  [[ $(main_pid witness raled) == "$before" ]] || fail 'raled was restarted against policy-rc.d'
  said witness 'policy-rc.d.*rale-restart'
  at witness rm /usr/sbin/policy-rc.d
  logged witness rale-restart
  for machine in "${machines[@]}"; do current "$machine" raled || fail "$machine still runs the replaced raled"; done
  for machine in pg1 pg2; do within 30 current $machine rale-pg; done
  inserts_go_on
  [[ $(configuration "$1") == "$checksum" ]] || fail 'the upgrade changed the configuration'
  [[ $(start_time "$1") == "$started" ]] || fail 'the upgrade restarted PostgreSQL'
}

refused_java_option() {
  local unit before file started
  say "an option that Java refuses halts the upgrade before its service is restarted"
  started=$(start_time "$1")
  for unit in raled rale-pg; do
    before=$(main_pid "$1" $unit) file=$work/machines/$1/etc/systemd/system/$unit.service.d/java.conf
    install -D -m 644 /dev/stdin "$file" <<<$'[Service]\nEnvironment=JAVA_TOOL_OPTIONS=-XX:+UseConcMarkSweepGC'
    logged "$1" systemctl daemon-reload
    refused "$unit.service would not start" at "$1" apt-get -q -y install --reinstall "$package"
    [[ $(main_pid "$1" $unit) == "$before" ]] || fail "$unit was restarted with an option that Java refuses"
    rm "$file"
    logged "$1" systemctl daemon-reload
    logged "$1" dpkg --configure -a
    within 30 current "$1" $unit
  done
  inserts_go_on
  [[ $(start_time "$1") == "$started" ]] || fail 'the halted upgrade restarted PostgreSQL'
}

restart_and_reload() {
  local started before unit
  say "the primary's agent is killed, and a wrong configuration is reloaded"
  started=$(start_time "$1")
  within 30 at "$1" rale-pg reload
  before=$(main_pid "$1" rale-pg)
  at "$1" kill -KILL "$before"
  within 30 at "$1" sh -c "test ! -e /proc/$before && rale-pg reload"
  inserts_go_on
  [[ $(start_time "$1") == "$started" ]] || fail "the agent's death restarted PostgreSQL"

  for unit in raled rale-pg; do
    at "$1" sh -c "echo 'not a setting' >>/etc/rale/$unit.conf"
    refused failed at "$1" systemctl reload $unit
    at "$1" sed -i '/^not a setting/d' /etc/rale/$unit.conf
    logged "$1" systemctl reload $unit
  done
}

reboot() {
  say 'the standby loses power and boots again'
  power_off "$1"
  boot "$1"
  healthy
}

# purge PRIMARY STANDBY: ends the cluster.
purge() {
  local left
  say 'the package is removed from the primary, and purged'
  apt_get "$1" remove rale
  said "$1" 'WARNING.*PRIMARY'
  no_process "$1" || fail 'the removal left these processes'
  ! at "$1" pgrep java || fail 'raled runs on after its package was removed'
  at "$1" sh -c '/usr/lib/postgresql/*/bin/pg_controldata /var/lib/postgresql/rale/data | grep -q "state: *shut down$"' \
    || fail 'the shutdown was not clean'
  at "$1" test -f /var/lib/rale/data/cluster.db || fail 'remove removed the data'
  apt_get "$1" install "$package"
  said "$1" 'To start it: systemctl start raled'
  said "$1" 'To start it: systemctl start rale-pg'
  at "$1" systemctl start raled
  at "$1" systemctl start rale-pg
  synchronous
  apt_get "$1" purge rale
  left=$(at "$1" find /etc /run /usr/lib /usr/share /var/lib /var/log -maxdepth 4 -name 'rale*' \
    -not -path '/var/lib/postgresql/*' -not -path '/run/systemd/*')
  [[ -z $left ]] || fail "purge left $left"
  at "$1" test -f /var/lib/postgresql/rale/data/PG_VERSION || fail "purge removed PostgreSQL's data"
  inserts_go_on
  no_row_lost

  say 'without an agent, the guard stops PostgreSQL'
  at "$2" sh -c "kill -KILL $(main_pid "$2" rale-pg) && systemctl stop rale-pg"
  within 20 no_process "$2"
}
