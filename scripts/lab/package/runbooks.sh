# shellcheck shell=bash
# Follows the runbooks of docs/OPERATIONS.md on the cluster of docs/SETUP.md, while a client inserts rows.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

runbook() { follow docs/OPERATIONS.md "$@"; }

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
  runbook 'Back up and restore'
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
  runbook 'Change a PostgreSQL setting'
  answers "$(standby)" 'show work_mem' 16MB || fail 'the setting was not reloaded'
  runbook 'Restart or upgrade'
  healthy
  runbook 'Upgrade RALE'
  change_machines
  lose_the_majority
  restore_onto_bare_machines
  back_up_the_database
  upgrade_the_database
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
  joins "${value[name]}" 'Replace a dead node'
  healthy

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
  healthy
  no_files_of_root
  no_row_lost
}

# All three lose what they had of raled. The client keeps its copy of the authority's certificate.
restore_onto_bare_machines() {
  local machine
  assign_roles
  runbook 'Back up and restore'
  for machine in "${machines[@]}"; do
    [[ $machine == witness ]] || at "$machine" systemctl stop rale-pg
    apt_get "$machine" purge rale
  done
  everywhere apt_get install "$package"
  first_machine witness
  runbook 'Restore onto bare machines'
  for machine in pg1 pg2; do joins_raled $machine; done
  everywhere set_up_again
  healthy
  protected
  no_row_lost
}
set_up_again() { [[ $1 == witness ]] || logged "$1" rale-pg setup --yes; }

back_up_the_database() {
  install -d -m 1777 "$work/machines/repository"
  assign_roles
  value[repository]=/mnt/repository
  runbook 'Back up PostgreSQL with pgBackRest'
  healthy

  # The client pauses, because the restore discards later rows.
  assign_roles
  value[server]=$(primary) value[version]=$(at pg1 ls /usr/lib/postgresql)
  sql "${value[server]}" 'create table dropped ()'
  sql "${value[server]}" 'alter role app nologin'
  sql "${value[server]}" "select pg_terminate_backend(pid, 10000) from pg_stat_activity where usename = 'app'" >/dev/null
  value[time]=$(sql "${value[server]}" 'select now()')
  sql "${value[server]}" 'drop table dropped'
  runbook 'Restore to a point in time'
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
  runbook 'Upgrade PostgreSQL' 1
  synchronous
  runbook 'Upgrade PostgreSQL' 2
  ! answers "$(standby)" 'select system_identifier from pg_control_system()' "$before" || fail 'the standby was not cloned'
  remove_kept_data
  healthy
}
