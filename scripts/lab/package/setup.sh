# shellcheck shell=bash
# Follows docs/start/SETUP.md, from bare machines to a failover and the replaced machine.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

page=docs/start/SETUP.md

# tokens MACHINE: those that the last command there printed.
tokens() { grep -o 'rale1[a-z0-9]*' "$work/output.$1"; }

# Boots bare machines, and follows the page until raled runs on all.
form_cluster() {
  local found
  boot "${machines[@]}"
  follow $page 'Install the packages'
  said witness 'ralectrl INIT'
  said witness 'ralectrl JOIN'
  follow $page 'Form the cluster' 1
  said pg1 "^  ralectrl JOIN - <<<'rale1[a-z0-9]*'$"
  mapfile -t found < <(tokens pg1)
  value[token@pg2]=${found[0]-} value[token@witness]=${found[1]-}
  follow $page 'Form the cluster' 2
}

set_up() {
  local start=$SECONDS seconds
  commands=0
  form_cluster
  follow $page 'Start PostgreSQL'
  seconds=$((SECONDS - start))
  ! grep -i warning "$work/output.pg2" || fail 'rale-pg setup warns'
  say "the set-up took $commands commands and $seconds s"
  ((commands <= 12 && seconds < 300)) || fail 'at most 12 commands and five minutes are allowed'

  connect_client
  protected
  no_clone_failed
}

connect_client() {
  value[password]=secret
  follow $page 'Connect'
  copy pg1 /var/lib/rale/tls/ca.crt client /ca.crt
  start_inserts "$(grep -A 2 '^host=' $page)"
  synchronous
}

# Fails unless the store, replication and clients use TLS and refuse to do without it or without a login.
protected() {
  local machine
  [[ $(client <<<'select ssl from pg_stat_ssl where pid = pg_backend_pid()') == t ]] || fail 'the client has no TLS'
  answers "$(primary)" 'select bool_and(ssl) from pg_stat_replication join pg_stat_ssl using (pid)' t \
    || fail 'replication has no TLS'
  refused 'no encryption' client_with sslmode=disable
  refused 'password authentication failed' client_with password=wrong
  for machine in "${machines[@]}"; do
    logged witness openssl s_client -connect "${address[$machine]}:7401" -CAfile /var/lib/rale/tls/ca.crt -verify_return_error
  done
  ! at pg2 runuser -u postgres -- test -w /run/rale/raled.sock || fail "postgres may use raled's control socket"
  ! grep "^Groups:.*\b$(at pg2 id -g rale)\b" <<<"$(at pg2 cat "/proc/$(main_pid pg2 rale-pg)/status")" || fail 'the agent is in the group rale'
  refused TLS at witness bash -c 'exec 3<>/dev/tcp/10.0.0.1/7401 && echo "GET a" >&3 && timeout 10 head -n 1 <&3; false'
  refused 'log in\|login' at witness setpriv --reuid nobody --regid nogroup --clear-groups env -C / HOME=/ \
    ralectrl --server 10.0.0.1 --timeout 60 --tls-ca-file /mnt/client/ca.crt GET a
}
client_with() { connection="$connection $1" client <<<'select 1'; }

# refused PATTERN COMMAND...: the command must fail, with that in its output.
refused() {
  local output
  ! output=$("${@:2}" 2>&1) && grep -qi -e "$1" <<<"$output" && return
  fail "${*:2} was not refused with \"$1\": $output"
}

no_clone_failed() {
  local machine
  for machine in pg1 pg2; do
    logged $machine journalctl --no-pager -u rale-pg
    said $machine 'rale-pg\['
    ! grep 'pg_basebackup failed' "$work/output.$machine" || fail "a clone failed on $machine"
  done
}

# capture MACHINE COMMAND...: prints the command and its output for the manual, whatever its exit code.
capture() {
  echo "$1# ${*:2}"
  at "$@" </dev/null 2>&1 || echo "(exit code $?)"
}

page_opens() {
  value['page-password']='page-secret'
  follow $page 'Open the status page'
  logged witness bash -c "printf 'GET / HTTP/1.1\r\nHost: 127.0.0.1:2379\r\nConnection: close\r\nAuthorization: Basic %s\r\n\r\n' \
    $(printf dba:page-secret | base64) | timeout 60 openssl s_client -quiet -connect 127.0.0.1:2379 | grep 'Last failover'"
}

is_held() { [[ $(at "$1" systemctl show --value -p SubState "$2") == start-pre ]]; }

# interrupt MACHINE UNIT COMMAND...: sends SIGINT to the command while it waits for the unit, which never starts.
interrupt() {
  local machine=$1 unit=$2 hold=/etc/systemd/system/$2.service.d/hold.conf job code=0
  install -D -m 644 /dev/stdin "$work/machines/$machine$hold" <<<$'[Service]\nExecStartPre=sleep infinity'
  at "$machine" systemctl daemon-reload
  # A command in the background would ignore the signal.
  at "$machine" env --default-signal=INT sh -c 'echo $$ >interrupted.pid && exec "$@"' sh "${@:3}" >"$work/output.$machine" 2>&1 &
  job=$!
  (within 180 is_held "$machine" "$unit") || fail "$3 did not start $unit: $(<"$work/output.$machine")"
  at "$machine" kill -INT "$(<"$work/machines/$machine/root/interrupted.pid")"
  wait $job || code=$?
  cat "$work/output.$machine"
  ((code == 130)) || fail "the interrupted $3 has ended with exit code $code"
  at "$machine" sh -c "systemctl stop $unit && rm $hold && systemctl daemon-reload"
}

# follow_advice MACHINE: runs the command that the interrupted one has printed.
follow_advice() {
  local advice
  said "$1" 'on this machine: '
  advice=$(sed -n 's/.*on this machine: //p' "$work/output.$1")
  run_script "$1" "${advice/TOKEN/<token>}"
}

# The part "more-runbooks" has a replacement that is not interrupted.
replace_with_interruptions() {
  apt_get pg1 install "$package" postgresql
  interrupt pg1 raled ralectrl JOIN "${value[token@pg1]}" --replace pg1
  ! tokens pg1 || fail 'JOIN has printed its token'
  logged pg2 ralectrl STATUS
  said pg2 'cluster_size=2'
  capture pg2 ralectrl DOCTOR
  inserts_go_on
  follow_advice pg1
  said pg1 'The cluster has 3 members'

  interrupt pg1 rale-pg rale-pg setup --yes
  follow_advice pg1
  logged pg1 systemctl is-enabled rale-pg
  healthy
  within 60 at pg2 rale-pg check
}

failover() {
  [[ $(primary) == pg1 ]] || fail 'pg1 is not the primary'
  keep_keys pg1
  capture pg2 rale-pg list
  say 'pg1, the primary, loses power during inserts'
  discard pg1
  inserts_go_on
  follow $page 'Watch a failover'
  said pg2 'pg2'
  [[ $(primary) == pg2 ]] || fail 'pg2 is not the primary'
  no_row_lost
  capture pg2 rale-pg list
  capture pg2 rale-pg history
  capture pg2 ralectrl DOCTOR

  boot pg1
  follow $page 'Replace the machine' 1
  value[token@pg1]=$(tokens pg2)
  replace_with_interruptions
  follow $page 'Replace the machine' 2
  healthy
  page_opens
  kept_keys_open_nothing
  protected
  no_clone_failed
}
