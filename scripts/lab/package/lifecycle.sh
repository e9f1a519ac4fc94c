# shellcheck shell=bash
# One cluster goes through backups, failovers, a restore and a major upgrade, and is then restored onto bare machines.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

lifecycle() {
  local machine
  install -d -m 1777 "$work/machines/backups"
  value[repository]=/mnt/backups value[password]=secret
  form_cluster
  for machine in pg1 pg2; do logged $machine rale-pg setup --yes --bin-directory "$earlier_postgresql"; done
  follow "$page" 'Connect'
  copy pg1 /var/lib/rale/tls/ca.crt client /ca.crt
  start_inserts "$(grep -A 2 '^host=' "$page")"
  synchronous
  assign_roles
  runbook 'Back up PostgreSQL with pgBackRest'
  whole
  replace_the_primary
  assign_roles
  runbook Switchover
  whole
  note_restore_target
  restore_to_target
  upgrade_to_debians_version
  say 'the primary loses power again'
  discard "$(primary)"
  inserts_go_on
  no_row_lost
  restore_from_the_repository
}

whole() {
  healthy
  no_row_lost
  logged witness rale-pg check
  said witness 'the last backup ended'
}

replace_the_primary() {
  local lost
  lost=$(primary)
  say "$lost, the primary, loses power"
  discard "$lost"
  inserts_go_on
  no_row_lost
  boot "$lost"
  apt_get "$lost" install "$package" postgresql
  runbook 'Replace a dead node' 1
  logged "$lost" ralectrl JOIN "$(tokens witness)" --replace "$lost"
  refused 'Install the package pgbackrest' at "$lost" rale-pg setup --yes --bin-directory "$earlier_postgresql"
  apt_get "$lost" install pgbackrest
  logged "$lost" rale-pg setup --yes --bin-directory "$earlier_postgresql"
  whole
}

# Ends the client's sessions and keeps it out, and saves the rows that are there. A database restored to this moment
# keeps it out too, so the rows can be compared exactly.
freeze_rows() {
  sql "$(primary)" 'alter role app nologin'
  within 30 answers "$(primary)" "select count(pg_terminate_backend(pid)) from pg_stat_activity where usename = 'app'" 0
  rows_on "$(primary)" >"$work/frozen"
}
rows_on() { at "$1" runuser -u postgres -- env -C / psql -XAt -d app -c 'select id from load order by id'; }

require_frozen_rows() {
  local machine
  for machine in pg1 pg2; do
    rows_on $machine | cmp - "$work/frozen" || fail "$machine has other rows than the database had at the target"
    at $machine sh -c 'rm -r /var/lib/postgresql/rale/data.kept-*' || fail "$machine has not kept its previous data"
  done
  say "both servers have exactly the $(wc -l <"$work/frozen") rows of the target"
  cp "$work/frozen" "$work/acks"
  sql "$(primary)" 'alter role app login'
  whole
}

note_restore_target() {
  freeze_rows
  value[time]=$(sql "$(primary)" 'select now()')
  sql "$(primary)" 'alter role app login'
  inserts_go_on
}

restore_to_target() {
  runbook 'Restore to a point in time'
  require_frozen_rows
  logged witness rale-pg history
  said witness 'restore of the database'
}

upgrade_to_debians_version() {
  local machine
  value[new]=$(at pg1 ls /usr/lib/postgresql)
  runbook 'Upgrade PostgreSQL'
  said witness 'The backup .*F is complete'
  for machine in pg1 pg2; do
    answers $machine "select current_setting('server_version_num')::int / 10000" "${value[new]}" || fail "$machine was not upgraded"
  done
  at "$(primary)" journalctl -o cat -u rale-pg | grep 'pg_upgrade took'
  at witness rale-pg history | grep upgrade
  remove_kept_data
  whole
}

restore_from_the_repository() {
  local machine segment backups
  freeze_rows
  segment=$(sql "$(primary)" "select pg_walfile_name(pg_logical_emit_message(true, 'trial', ''))")
  sql "$(primary)" 'select pg_switch_wal()' >/dev/null
  within 60 compgen -G "$work/machines/backups/archive/main/*/*/$segment-*.gz"
  say 'all machines are lost'
  for machine in "${machines[@]}"; do discard "$machine"; done
  form_cluster
  follow "$page" 'Start PostgreSQL'
  copy pg1 /var/lib/rale/tls/ca.crt client /ca.crt
  backups=("$work"/machines/backups/backup/main/*F)
  runbook 'Restore PostgreSQL onto bare machines'
  ls -d "${backups[@]}" || fail 'the runbook has deleted a backup'
  require_frozen_rows
}
