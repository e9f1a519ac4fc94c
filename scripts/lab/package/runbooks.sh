# shellcheck shell=bash
# Follows the manual's runbooks on the cluster of docs/start/SETUP.md, while a client inserts rows.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

# runbook HEADING [BLOCK]: follows the one page for operators that has this heading.
runbook() {
  local books
  mapfile -t books < <(grep -lxF -e "## $1" -e "### $1" docs/operate/*.md docs/repair/*.md)
  ((${#books[@]} == 1)) || fail "${#books[@]} pages have the runbook \"$1\""
  follow "${books[0]}" "$@"
}

# Names the machines as the page does.
assign_roles() {
  place['the primary']=$(primary) place['each standby']=$(standby) place['any member']=witness
  value[standby]=${place['each standby']}
}

# first_machine MACHINE
first_machine() {
  place['the first machine']=$1 place['each other machine']=${machines[*]/$1/}
  value[first]=${address[$1]}
}

no_files_of_root() {
  local machine
  for machine in "${!init[@]}"; do
    [[ -z $(at "$machine" find /var/lib/rale/data -user root) ]] || fail "root has files in the data directory of $machine"
  done
}

timeline() { sql "$(primary)" "select ('x' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))::bit(32)::int"; }
status_says() { grep -e "$2" <<<"$(at "$1" rale-pg status)"; }

# The backup names a primary that has since become the standby.
runbooks() {
  local before
  assign_roles
  logged witness ralectrl PUT runbook before
  logged witness ralectrl USER add reader --no-password
  runbook 'Back up the store'
  logged witness ralectrl PUT runbook after

  runbook Switchover
  synchronous
  [[ $(primary) == "${value[standby]}" ]] || fail 'the switchover did not move the primary'

  before=$(timeline)
  first_machine witness
  runbook 'Restore the store'
  healthy
  (($(timeline) > before)) || fail 'a timeline was used twice'
  [[ $(at pg1 ralectrl GET runbook) == before ]] || fail 'the store is not that of the backup'
  logged pg2 ralectrl USER list
  said pg2 reader
  # A user without a password or a certificate would make later rotations ask for --force.
  logged pg2 ralectrl USER remove reader
  no_row_lost

  place['the damaged node']=witness value[member]=${address[pg1]}
  at witness systemctl stop raled
  at witness truncate -s 100 /var/lib/rale/data/cluster.db
  runbook 'Repair a node'
  healthy
  no_files_of_root
}

more_runbooks() {
  assign_roles
  change_settings
  runbook Restart
  healthy
  runbook 'Upgrade RALE'
  rotate
  change_machines
  change_address
  second_cluster
  lose_the_majority
  restore_onto_bare_machines
  back_up_the_database
  upgrade_the_database
}

change_settings() {
  local machine
  runbook 'Change a PostgreSQL setting'
  runbook 'Change the access rules'
  for machine in pg1 pg2; do
    answers $machine 'show max_connections' 200 || fail "$machine was not restarted with the setting"
    answers $machine "select count(*) from pg_hba_file_rules where user_name = '{guest}'" 1 || fail "$machine lacks the access rule"
    refused 'administrator' at $machine runuser -u postgres -- env -C / rale-pg config set work_mem=1MB --yes
  done
  healthy
}

change_address() {
  local machine before next
  machine=$(standby) before=$(at "$(standby)" stat -c %i /var/lib/postgresql/rale/data/global)
  place['the moved machine']=$machine
  for next in 10.0.0.9 "${address[$machine]}"; do
    value[address]=$next
    ip -n "$machine" address flush dev eth0
    ip -n "$machine" address add "${value[address]}/24" dev eth0
    ip -n "$machine" route add default via 10.0.0.254
    runbook "Change a machine's address"
    healthy
    status_says witness "$machine  *${value[address]}:5432" || fail 'the agent has not moved'
  done
  [[ $(at "$machine" stat -c %i /var/lib/postgresql/rale/data/global) == "$before" ]] || fail 'the moved server was cloned'
}

# It must survive a reboot, and is removed again.
second_cluster() {
  local machine
  machine=$(standby)
  logged "$machine" rale-pg setup --yes --cluster second --port 5433
  power_off "$machine"
  boot "$machine"
  # A reboot can take less than ttl. Until the new agent reports, the store then shows the primary of before.
  within 60 at "$machine" runuser -u postgres -- env -C / psql -Xq -p 5433 -c 'create table rebooted ()'
  within 60 at "$machine" rale-pg --config /etc/rale/pg-second.conf status
  logged "$machine" rale-pg --config /etc/rale/pg-second.conf release --yes
  logged "$machine" sh -c 'runuser -u postgres -- /usr/lib/postgresql/*/bin/pg_ctl stop -D /var/lib/postgresql/rale-second/data'
  healthy
}

# joins MACHINE HEADING: a bare machine follows that runbook.
joins() {
  discard "$1"
  boot "$1"
  place['the new machine']=$1
  runbook "$2" 1
  value[token@$1]=$(tokens "${place['any member']}")
  runbook "$2" 2
}

# The runbook "Add a node" without PostgreSQL, which is all that a witness or a server with its data needs.
joins_raled() {
  logged "${place['any member']}" ralectrl TOKEN
  logged "$1" ralectrl JOIN "$(tokens "${place['any member']}")"
}

change_machines() {
  assign_roles
  value[name]=${value[standby]}
  keep_keys "${value[name]}"
  joins "${value[name]}" 'Replace a dead node'
  healthy
  kept_keys_open_nothing

  place['the leaving machine']=${value[name]}
  value[id]=$(at "${value[name]}" sed -n 's/^node_id *= *//p' /etc/rale/raled.conf)
  runbook 'Remove a node'
  inserts_go_on
  joins "${value[name]}" 'Add a node'
  healthy
}

# Only the standby is left, and it has every acknowledged row.
lose_the_majority() {
  local left lost
  left=$(standby) lost=$(primary)
  discard witness
  discard "$lost"
  place['each remaining machine']=$left place['the chosen machine']=$left place['any member']=$left
  runbook 'The majority is lost' 1
  value[cluster-id]=$(sed -n 's/^cluster id:* *//p' "$work/output.$left")
  runbook 'The majority is lost' 2
  within 60 status_says "$left" "waiting for $lost.*failover --to $left"
  ! primary || fail 'a server was promoted while another was missing'
  value[server]=$left
  runbook 'PostgreSQL after a restore'
  inserts_go_on
  joins "$lost" 'Add a node'
  boot witness
  apt_get witness install "$package"
  joins_raled witness
  runbook 'Rotate credentials'
  healthy
  no_files_of_root
  no_row_lost
}

# All three lose what they had of raled. The client keeps its copy of the authority's certificate.
restore_onto_bare_machines() {
  local machine
  assign_roles
  runbook 'Back up the store'
  for machine in "${machines[@]}"; do
    [[ $machine == witness ]] || at "$machine" systemctl stop rale-pg
    apt_get "$machine" purge rale
  done
  everywhere apt_get install "$package"
  first_machine witness
  runbook 'Restore onto bare machines'
  for machine in pg1 pg2; do joins_raled $machine; done
  everywhere set_up_again
  runbook 'Rotate credentials'
  healthy
  protected
  no_row_lost
}
set_up_again() { [[ $1 == witness ]] || logged "$1" rale-pg setup --yes; }

back_up_the_database() {
  install -d -m 1777 "$work/machines/repository"
  assign_roles
  value[repository]=/mnt/repository
  runbook 'Backups by hand'
  healthy

  # The client pauses, because the restore discards later rows.
  assign_roles
  value[server]=$(primary) value[version]=$(at pg1 ls /usr/lib/postgresql)
  sql "${value[server]}" 'create table dropped ()'
  sql "${value[server]}" 'alter role app nologin'
  sql "${value[server]}" "select pg_terminate_backend(pid, 10000) from pg_stat_activity where usename = 'app'" >/dev/null
  value[time]=$(sql "${value[server]}" 'select now()')
  sql "${value[server]}" 'drop table dropped'
  runbook 'Restore by hand'
  within 90 sql "${value[server]}" 'table dropped; alter role app login'
  synchronous
  at "${value[server]}" rm -r /var/lib/postgresql/rale/data.before-restore
  remove_kept_data
  healthy
  no_row_lost
}

remove_kept_data() { at "$(standby)" sh -c 'rm -r /var/lib/postgresql/rale/data.kept-*'; }

# Debian has one release of PostgreSQL, and pg_upgrade accepts the same one as old and new.
upgrade_the_database() {
  local before
  assign_roles
  before=$(sql "${place['the primary']}" 'select system_identifier from pg_control_system()')
  value[old]=$(at pg1 ls /usr/lib/postgresql)
  value[new]=${value[old]}
  runbook 'Upgrade by hand' 1
  synchronous
  runbook 'Upgrade by hand' 2
  runbook 'Upgrade by hand' 3
  at "${place['the primary']}" sh -c 'cd /var/lib/postgresql/rale && test -f data/PG_VERSION && test ! -e data.old' ||
    fail 'delete_old_cluster.sh has not deleted just the old database'
  ! answers "$(standby)" 'select system_identifier from pg_control_system()' "$before" || fail 'the standby was not cloned'
  remove_kept_data
  healthy
}
