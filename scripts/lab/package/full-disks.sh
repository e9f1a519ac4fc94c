# shellcheck shell=bash
# On disks that are 70 % full, a table comes back from a copy, and a clone, a restore and an upgrade work in place.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

volume=/var/lib/postgresql/rale

full_disks() {
  local machine
  install -d -m 1777 "$work/machines/repository"
  value[repository]=/mnt/repository value[password]=secret
  form_cluster
  for machine in pg1 pg2; do
    logged $machine mount -t tmpfs -o X-mount.mkdir,size=3g,mode=700,uid=postgres,gid=postgres data $volume
    logged $machine rale-pg setup --yes --bin-directory "$earlier_postgresql"
  done
  follow "$page" 'Connect'
  copy pg1 /var/lib/rale/tls/ca.crt client /ca.crt
  start_inserts "$(grep -A 2 '^host=' "$page")"
  synchronous
  assign_roles
  runbook 'Back up PostgreSQL with pgBackRest'
  # These 900 MB cost little WAL.
  sql "$(primary)" "create table large with (fillfactor = 10, autovacuum_enabled = off)
    as select i, repeat('x', 400) from generate_series(1, 900 * 128) i"
  within 60 answers "$(standby)" "select to_regclass('large')" large
  logged witness rale-pg backup take --yes
  get_a_table_back
  rebuild_in_place
  restore_in_place
  upgrade_in_place
  open_on_a_spare_machine
}

# Shrinks the disks, and requires a healthy cluster with all rows.
fill_disks() {
  local machine used
  whole
  assign_roles
  for machine in pg1 pg2; do
    used=$(at $machine df -k --output=used $volume | tail -n 1)
    logged $machine mount --options-mode ignore -o "remount,size=$((used * 100 / 70))k" $volume
    say "$machine: $(at $machine df -h --output=size,pcent $volume | tail -n 1)"
  done
}

get_a_table_back() {
  local machine sessions="select string_agg(pid::text, ' ') from pg_stat_activity where usename = 'app' and query ~ '^insert into load'" before
  fill_disks
  machine=$(primary)
  before=$(sql "$machine" "$sessions")
  logged "$machine" mount -t tmpfs -o X-mount.mkdir,mode=755 scratch /scratch
  client <<<'create table orders (id int) partition by list (id); create table other_orders partition of orders default;
    insert into orders select generate_series(1, 1000)'
  value[time]=$(sql "$machine" 'select now()') value[scratch]=/scratch value[database]=app value[table]=orders
  value[bin]=$earlier_postgresql
  client <<<'drop table orders'
  refused '--into' at "$machine" rale-pg backup verify --yes
  runbook 'Get one table back'
  cat "$work/output.$machine"
  [[ $(client <<<'select sum(id) from orders') == 500500 ]] || fail 'the table is not back'
  logged "$machine" rale-pg backup verify --into /scratch
  [[ -z $(at "$machine" ls -A /scratch) ]] || fail 'the scratch volume is not empty'
  # The client ends its session at the first error.
  if [[ -z $before ]] || ! answers "$machine" "$sessions" "$before"; then fail 'the client has had an error'; fi
}

rebuild_in_place() {
  local machine
  fill_disks
  machine=$(standby)
  place['that standby']=$machine
  refused '--in-place' at "$machine" rale-pg reinit
  runbook 'Rebuild a standby in place'
  cat "$work/output.$machine"
  within 120 at "$machine" test ! -e $volume/data.reinit
  synchronous
  require_same_rows
}

require_same_rows() {
  freeze_rows
  within 30 has_frozen_rows "$(standby)"
  sql "$(primary)" 'alter role app login'
}
has_frozen_rows() { rows_on "$1" | cmp - "$work/frozen"; }

restore_in_place() {
  local machine
  fill_disks
  freeze_rows
  value[time]=$(sql "$(primary)" 'select now()')
  sql "$(primary)" 'alter role app login'
  inserts_go_on
  refused '--in-place' at witness rale-pg restore --to "${value[time]}" --yes
  runbook 'Restore in place'
  cat "$work/output.witness"
  for machine in pg1 pg2; do has_frozen_rows $machine || fail "$machine has other rows than the database had at the target"; done
  cp "$work/frozen" "$work/acks"
  sql "$(primary)" 'alter role app login'
}

upgrade_in_place() {
  fill_disks
  value[new]=$(at pg1 ls /usr/lib/postgresql)
  refused '--in-place' at witness rale-pg upgrade --to "${value[new]}" --yes
  runbook 'Upgrade in place'
  cat "$work/output.witness"
  answers "$(standby)" "select current_setting('server_version_num')::int / 10000, count(*) from large" "${value[new]}|115200" ||
    fail 'the standby was not upgraded'
  require_same_rows
  whole
}

open_on_a_spare_machine() {
  local machine
  for machine in "${machines[@]}"; do discard "$machine"; done
  boot pg1
  apt_get pg1 install "$package" postgresql pgbackrest
  logged pg1 rale-pg restore --repository "${value[repository]}" --to latest --into /srv/copy
  cat "$work/output.pg1"
  logged pg1 runuser -u postgres -- psql -XAt -h /srv/copy -d app -c 'select sum(id) from orders'
  said pg1 500500
}
