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
  compgen -G "$cache/debian/srv/debs/openssh-server_*" >/dev/null || fail "$cache/debian lacks openssh-server: delete it"
  mkdir -p "$work/ansible"
  dpkg-deb --fsys-tarfile "$work/package/${package##*/}" | tar -x -C "$work/ansible" --strip-components 5 ./usr/share/rale/ansible
  env -C "$work/ansible" HOME="$work/ansible" LC_ALL=C.UTF-8 ansible-lint --offline --strict rale.yml </dev/null 2>&1 | cat \
    || fail 'ansible-lint has complaints'
  install -d -m 1777 "$work/machines/archive"
  ssh-keygen -q -t ed25519 -N '' -f "$work/ansible/user-key"
  ssh-keygen -q -t ed25519 -N '' -f "$work/ansible/host-key"
  echo "10.0.0.* $(<"$work/ansible/host-key.pub")" >"$work/ansible/known-hosts"
  cat >"$work/ansible/ssh.conf" <<END
IdentityFile $work/ansible/user-key
IdentityAgent none
UserKnownHostsFile $work/ansible/known-hosts
UpdateHostKeys no
ControlMaster auto
ControlPersist 60
END
  debians_version=$(basename "$cache"/debian/srv/client/usr/lib/postgresql/*)
}

# boot_with_ssh MACHINE: only the user dba can log in, and sudo asks for a password.
boot_with_ssh() {
  local root=$work/machines/$1
  boot "$1"
  install -D -m 600 "$work/ansible/host-key" "$root/etc/ssh/ssh_host_ed25519_key"
  apt_get "$1" install openssh-server sudo
  logged "$1" useradd --create-home --groups sudo dba
  at "$1" chpasswd <<<dba:sudo-secret
  install -D -m 644 "$work/ansible/user-key.pub" "$root/home/dba/.ssh/authorized_keys"
  logged "$1" systemctl start ssh
  install -m 755 /dev/stdin "$root/usr/local/bin/ralectrl" <<'END'
#!/bin/sh
# Records the playbook's commands, some of which Ansible hides.
[ "$SUDO_USER" != dba ] || echo "$*" >>/mnt/commands
exec /usr/bin/ralectrl "$@"
END
}

# play OPTION...: keeps the output in $work/output.ansible.
play() {
  local machine code=0
  say "ansible-playbook $*" >&2
  : >"$work/machines/commands"
  # Each run has its own connections, because one to a machine that has lost power would hang.
  env -C "$work/ansible" HOME="$work/ansible" LC_ALL=C.UTF-8 ANSIBLE_PIPELINING=true ANSIBLE_TIMEOUT=60 \
    ANSIBLE_SSH_ARGS="-F $work/ansible/ssh.conf -o ControlPath=$(mktemp -d /run/ssh.XXXXXX)/%h" \
    timeout 900 ansible-playbook -i inventory.ini rale.yml -e ansible_user=dba -e ansible_become_password=sudo-secret \
    -e "rale_package=$work/package/${package##*/}" -e rale_backup_repository=/mnt/archive "$@" </dev/null 2>&1 \
    | tee "$work/output.ansible" || code=$?
  for machine in "${!init[@]}"; do at "$machine" journalctl --no-pager --all >"$work/journal.$machine"; done
  ! grep -lE 'rale1[a-z0-9]{40}' "$work/output.ansible" "$work"/journal.* "$work/machines/commands" >&2 \
    || fail 'a token was logged'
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

# timeout_was SECONDS COMMAND...: the last run must have given it to these commands of ralectrl.
timeout_was() {
  local name
  for name in "${@:2}"; do
    grep -qE -e "--timeout $1 $name|$name .*--timeout $1 " "$work/machines/commands" || fail "$name did not get --timeout $1"
  done
}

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
  boot_with_ssh pg1
  boot_with_ssh pg2
  watch_primaries
  play_is_refused 'Not known to be bare: witness' --limit pg1
  boot_with_ssh witness
  # Debian has only one version. This stands in for a newer one, which rale-pg setup would prefer.
  install -D -m 755 /dev/stdin "$work/machines/pg1/usr/pgsql-99/bin/postgres" <<<$'#!/bin/sh\necho "postgres (PostgreSQL) 99.0"'
  play -v -e "rale_postgresql_version=$debians_version" -e rale_timeout=200 || fail 'the playbook has failed on bare machines'
  timeout_was 200 INIT TOKEN JOIN DOCTOR
  refused 'not installed' at pg1 dpkg --status postgresql
  connect_client
  whole
  protected
  claims_primary pg1 || fail 'the first machine is not the primary'
}

play_again() {
  local started
  started=$(start_time pg1)
  play -e "rale_postgresql_version=$debians_version" || fail 'the playbook could not be repeated'
  timeout_was 30 STATUS DOCTOR
  play_changed_nothing

  say 'the playbook completes an upgrade that has halted'
  logged witness dpkg --unpack "$package"
  play --limit witness || fail 'the playbook has not completed the upgrade'
  current witness raled || fail 'the witness still runs the replaced files'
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
  boot_with_ssh pg1
  # As on members that were set up by hand.
  rm "$work"/machines/{pg2,witness}/usr/bin/python3*
  play_is_refused 'rale_replace=pg1' --limit pg1
  play --limit pg1 -e rale_replace=pg1 -vvv >/dev/null || { tail -n 80 "$work/output.ansible"; fail 'pg1 was not replaced'; }
  grep -E '^(TASK|changed:)|changed=' "$work/output.ansible"
  timeout_was 60 JOIN
  ! compgen -G "$work/machines/pg2/usr/bin/python3*" || fail 'Python was installed in spite of --limit'
  whole
  [[ $(standby) == pg1 ]] || fail 'the new pg1 is no standby'
}
