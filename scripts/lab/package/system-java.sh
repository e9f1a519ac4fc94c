# shellcheck shell=bash
# The package for the distribution's Java: it replaces the usual one and is replaced by it, and Java is upgraded under it.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

services=(pg1:raled pg2:raled witness:raled pg1:rale-pg pg2:rale-pg)

system_java() {
  local java=openjdk-25-jre-headless versions machine
  system=debian-13
  form_cluster
  follow "$page" 'Start PostgreSQL'
  connect_client
  mapfile -t versions < <(at pg1 apt-cache madison "$java" | awk '{ print $3 }')
  for machine in "${machines[@]}"; do cp "$work"/package/system-java/*.deb "$work/machines/$machine/root/system-java.deb"; done

  say "the variant replaces the package, with Java ${versions[-1]}"
  replaces_services system-java install --allow-downgrades ./system-java.deb "$java=${versions[-1]}"
  ! at pg1 test -e /usr/lib/rale/runtime || fail 'the former runtime is left'

  say "Java is upgraded to ${versions[0]}, and policy-rc.d keeps the services running"
  everywhere forbid_restarts
  everywhere apt_get install --reinstall "$java"
  everywhere at rm /usr/sbin/policy-rc.d
  works_on_replaced_java

  say 'Java is replaced once more, and the package restarts the services'
  replaces_services system-java install --reinstall "$java"
  say 'the variant is replaced by itself, while Java stays'
  replaces_services system-java install --reinstall ./system-java.deb
  say 'the usual package replaces the variant, and Java is removed'
  replaces_services runtime install "$package"
  at pg1 dpkg --verify "$java" >"$work/changed"
  ! grep /usr/lib/jvm "$work/changed" || fail "the package has changed the distribution's Java"
  everywhere apt_get purge "$java"
  healthy
  no_row_lost
}

# replaces_services DIR ARGUMENT...: apt-get runs on all machines at once. It must restart each service, with the Java in
# /usr/lib/rale/DIR and a class archive, but not PostgreSQL.
replaces_services() {
  local primary started each machine unit
  local -A before
  primary=$(primary) started=$(start_time "$primary")
  for each in "${services[@]}"; do before[$each]=$(main_pid "${each%:*}" "${each#*:}"); done
  everywhere apt_get "${@:2}"
  for each in "${services[@]}"; do
    machine=${each%:*} unit=${each#*:}
    within 30 current "$machine" "$unit" "$1"
    [[ $(main_pid "$machine" "$unit") != "${before[$each]}" ]] || fail "$unit was not restarted on $machine"
    within 30 at "$machine" grep "/$unit-.*\.jsa\$" "/proc/$(main_pid "$machine" "$unit")/maps"
  done
  synchronous
  [[ $(start_time "$primary") == "$started" ]] || fail 'PostgreSQL was restarted'
}

has_no_new_library() {
  ! current "$1" "$2" system-java && ! at "$1" grep '/usr/lib/jvm/.*\.so$' "/proc/$(main_pid "$1" "$2")/maps"
}

works_on_replaced_java() {
  local former successor started each
  former=$(primary) successor=$(standby)
  say "$former, the primary, is cut off; then it is cloned, and the keys are rotated"
  ip link set "$former" down
  within 60 answers "$successor" 'select pg_is_in_recovery()' f
  # The agent of the old Java starts this process with the new one.
  within 60 stand_in_has_taken_over "$successor"
  ip link set "$former" up
  synchronous
  logged "$former" rale-pg reinit --yes
  logged witness ralectrl ROTATE
  synchronous
  for each in "${services[@]}"; do
    has_no_new_library "${each%:*}" "${each#*:}" || fail "$each has ended, or has loaded a library of the new Java"
  done

  say "the primary's agent is restarted"
  started=$(start_time "$successor")
  logged "$successor" systemctl restart rale-pg
  within 30 current "$successor" rale-pg system-java
  within 30 at "$successor" rale-pg reload
  synchronous
  [[ $(start_time "$successor") == "$started" ]] || fail 'the restart of the agent has restarted PostgreSQL'
  no_row_lost
}
