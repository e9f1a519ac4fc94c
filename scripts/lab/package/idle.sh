# shellcheck shell=bash
# Measures what an installed cluster costs while no client uses it, and then the same for Debian's Patroni.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

# The command lines of each kind of process. The guard asks for grants with psql.
declare -A process_pattern=(
  [raled]='org\.rale\.raled\.Main' [agent]='org\.rale\.pg\.Main' [guard]='postgresql/guard|^psql '
  [patroni]='/usr/bin/patroni ' [etcd]='^/usr/bin/etcd' [postgres]='^postgres: |^/usr/lib/postgresql/.*/postgres '
)

idle() {
  local machine
  form_cluster
  follow "$page" 'Start PostgreSQL'
  say 'Java gets ten minutes to compile its code'
  sleep 600
  print_costs 60
  say 'with pause_tolerance = 5s'
  for machine in pg1 pg2; do at "$machine" sh -c 'echo pause_tolerance = 5s >>/etc/rale/rale-pg.conf'; done
  logged pg1 rale-pg reload --all
  sleep 45
  print_costs 60
  # Last, because Java compiles for a while after so many handshakes.
  print_command_cost pg1 rale-pg status
  start_over
  start_patroni
  touch "$work/enough"
  sleep 10
  print_costs 60
  print_command_cost pg1 patronictl -c "${value[file]}" list
}

# usage_of MACHINE KIND: prints the processor time of those processes and their ended children in hundredths of a second,
# and their resident and private kB.
usage_of() {
  local pid files=()
  for pid in $(at "$1" pgrep --full "${process_pattern[$2]}"); do files+=("/proc/$pid/stat" "/proc/$pid/status"); done
  ((${#files[@]} > 0)) || return 0
  at "$1" cat "${files[@]}" | awk '
    /^[0-9]+ \(/ { sub(/.*\) /, ""); ticks += $12 + $13 + $14 + $15 }
    /^VmRSS:/ { resident += $2 }
    /^RssAnon:/ { private += $2 }
    END { print ticks, resident, private }'
}

# print_costs SECONDS
print_costs() {
  local machine kind ticks resident private row='%-8s %-9s %12s %12s %11s\n'
  local -A before=()
  for machine in "${machines[@]}"; do
    for kind in "${!process_pattern[@]}"; do before[$machine $kind]=$(usage_of "$machine" "$kind"); done
  done
  sleep "$1"
  # shellcheck disable=SC2059 # one format for the header and the rows
  printf "$row" machine process '% of a core' 'resident MB' 'private MB'
  for machine in "${machines[@]}"; do
    for kind in "${!process_pattern[@]}"; do
      read -r ticks resident private < <(usage_of "$machine" "$kind") || continue
      ticks=$(((ticks - ${before[$machine $kind]%% *}) * 100 / $1))
      # shellcheck disable=SC2059
      printf "$row" "$machine" "$kind" "$((ticks / 100)).$((ticks / 10 % 10))$((ticks % 10))" $((resident / 1024)) $((private / 1024))
    done
  done
}

# print_command_cost MACHINE COMMAND...
print_command_cost() {
  # shellcheck disable=SC2016 # the inner shell's
  at "$1" bash -ec 'TIMEFORMAT="$1, ten times: %R s, and %U + %S s of processor time"
    time for _ in {1..10}; do "$@" >/dev/null; done' bash "${@:2}"
}
