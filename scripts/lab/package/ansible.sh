# shellcheck shell=bash
# Runs the package's playbook on bare machines, again, and after the first machine was installed afresh.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

ansible() {
  prepare_ansible
  play_on_bare_machines
  play_again
  commands_at_once
  play_on_rebuilt_machine
  say 'there was never a second primary'
}

prepare_ansible() {
  compgen -G "$cache/debian/srv/debs/python3-apt_*" >/dev/null || fail "$cache/debian lacks python3-apt: delete it"
  mkdir -p "$work/ansible"
  dpkg-deb --fsys-tarfile "$work/package/${package##*/}" | tar -x -C "$work/ansible" --strip-components 5 ./usr/share/rale/ansible
  env -C "$work/ansible" HOME="$work/ansible" LC_ALL=C.UTF-8 ansible-lint --offline --strict rale.yml </dev/null 2>&1 | cat \
    || fail 'ansible-lint has complaints'
  install -d -m 1777 "$work/machines/archive"
  install -m 755 /dev/stdin "$work/ansible/ssh" <<'END'
#!/bin/bash
# Stands in for ssh, whose last arguments are the address and the command.
init=$(<"${0%/*}/init.${*: -2:1}")
[[ -n $init ]] || { echo 'No route to host' >&2; exit 255; }
exec nsenter --target "$init" --all env -i -C /root PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root sh -c "${*: -1}"
END
}

# play OPTION...: keeps the output in $work/output.ansible.
play() {
  local machine code=0
  say "ansible-playbook $*" >&2
  for machine in "${machines[@]}"; do echo "${init[$machine]-}" >"$work/ansible/init.${address[$machine]}"; done
  env -C "$work/ansible" HOME="$work/ansible" LC_ALL=C.UTF-8 ANSIBLE_SSH_EXECUTABLE="$work/ansible/ssh" \
    ANSIBLE_SSH_TRANSFER_METHOD=piped ANSIBLE_PIPELINING=true timeout 900 ansible-playbook -i inventory.ini rale.yml \
    -e "rale_package=$work/package/${package##*/}" -e rale_backup_repository=/mnt/archive "$@" </dev/null 2>&1 \
    | tee "$work/output.ansible" || code=$?
  for machine in "${!init[@]}"; do at "$machine" journalctl --no-pager --all >"$work/journal.$machine"; done
  ! grep -lE 'rale1[a-z0-9]{40}' "$work/output.ansible" "$work"/journal.* >&2 || fail 'a token was logged'
  [[ ! -e $work/two-primaries ]] || fail 'both servers were the primary'
  return $code
}

# play_is_refused PATTERN OPTION...
play_is_refused() {
  ! play "${@:2}" || fail 'the playbook has succeeded'
  said ansible "$1"
  play_changed_nothing
}
play_changed_nothing() { ! grep 'changed=[1-9]' "$work/output.ansible" || fail 'the playbook has changed something'; }

# Asks as a load balancer would.
claims_primary() {
  [[ $(curl --noproxy '*' -s -m 1 -o /dev/null -w '%{http_code}' "http://${address[$1]}:8008/primary") == 200 ]]
}

watch_primaries() {
  while [[ ! -e $work/enough ]]; do
    # The third question rules out a failover between the first two.
    if claims_primary pg1 && claims_primary pg2 && claims_primary pg1; then touch "$work/two-primaries"; fi
    sleep 0.5
  done &
}

play_on_bare_machines() {
  boot pg1 pg2
  watch_primaries
  play_is_refused 'Not known to be bare: witness' --limit pg1
  boot witness
  play -v || fail 'the playbook has failed on bare machines'
  connect_client
  whole
  protected
  claims_primary pg1 || fail 'the first machine is not the primary'
}

play_again() {
  local started
  started=$(start_time pg1)
  play || fail 'the playbook could not be repeated'
  play_changed_nothing
  [[ $(start_time pg1) == "$started" ]] || fail 'the primary was restarted'
}

commands_at_once() {
  run_script 'every machine, at the same time' 'rale-pg reload --all --yes --output json'
  run_script 'every machine, at the same time' 'rale-pg config set max_connections=120 --restart --yes --output json'
  [[ $(cat "$work"/output.{pg1,pg2,witness} | grep -c 'pg1: PostgreSQL was restarted') == 1 ]] \
    || fail 'the primary was not restarted exactly once'
  run_script 'each database server, at the same time' 'rale-pg backup enable --repository /mnt/archive --yes'
  whole
}

play_on_rebuilt_machine() {
  say 'pg1, the primary, is installed afresh'
  discard pg1
  inserts_go_on
  boot pg1
  play_is_refused 'rale_replace=pg1' --limit pg1
  play -e rale_replace=pg1 -vvv >/dev/null || { tail -n 80 "$work/output.ansible"; fail 'pg1 was not replaced'; }
  grep -E '^(TASK|changed:)|changed=' "$work/output.ansible"
  whole
  [[ $(standby) == pg1 ]] || fail 'the new pg1 is no standby'
}
