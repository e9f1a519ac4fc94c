# shellcheck shell=bash
# The system under test: Patroni on etcd. rale.sh defines the same functions.
# shellcheck disable=SC2034,SC2154,SC1091 # variables shared with the other files, each checked by itself

. "$here/../../lab/patroni/cluster.sh"

system_need() { need etcd etcd-server && need etcdctl etcd-client && lab_need_patroni; }

system_title() {
  local settings='its defaults'
  [[ $system == patroni ]] || settings='its shortest safe settings'
  printf '%s on etcd %s with %s' "$(patroni --version)" "$(etcd --version | sed -n '1s/.* //p')" "$settings"
}

# The lab's settings are the shortest.
system_configure() { [[ $system != patroni ]] || sed -i -E '/^ +(ttl|loop_wait|retry_timeout):/d' "$lab_work/n$1/patroni.yml"; }

etcd_url() { printf 'http://%s:%s' "${lab_host[$1]}" $((lab_base + $2 + $1)); }

store_start() {
  (lab_as "$1" setsid etcd --name "n$1" --data-dir "$lab_work/n$1/etcd" \
    --listen-peer-urls "$(etcd_url "$1" 0)" --initial-advertise-peer-urls "$(etcd_url "$1" 0)" \
    --listen-client-urls "$(etcd_url "$1" 40)" --advertise-client-urls "$(etcd_url "$1" 40)" \
    --initial-cluster "n1=$(etcd_url 1 0),n2=$(etcd_url 2 0),n3=$(etcd_url 3 0)") >>"$lab_work/n$1/etcd.log" 2>&1 </dev/null &
  disown
}

store_leader() {
  (lab_as "$1" etcdctl --command-timeout 2s --endpoints "$(etcd_url 1 40),$(etcd_url 2 40),$(etcd_url 3 40)" endpoint status) 2>/dev/null \
    | awk -F ', ' '$5 == "true" { print substr($1, length($1)); exit }'
}

system_ready() {
  local n
  for n in $lab_servers; do
    if ((n != primary)) && lab_synchronous "$n"; then candidate=$n; return 0; fi
  done
  return 1
}

system_switchover() { lab_ctl "$primary" switchover lab --leader "pg-$primary" --candidate "pg-$candidate" --force; }
