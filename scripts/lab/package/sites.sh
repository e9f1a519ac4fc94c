# shellcheck shell=bash
# Follows docs/operate/SECOND_SITE.md on six machines, while a client that knows the servers of both sites inserts rows.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

data_directory=/var/lib/postgresql/rale/data

site_page() { follow docs/operate/SECOND_SITE.md "$@"; }

sites() {
  set_up_first_site
  form_second_site
  pair_sites
  prepare_clients
  back_up_both_sites
  fail_over_at_both_sites
  switch_there_and_back
  lose_first_site
  bring_first_site_back
  switch_sites first
  drill
  take_demotion_back
  change_site_password
  end_pairing
}

# writes_at first|second: names the machines as the page does.
writes_at() {
  if [[ $1 == first ]]; then servers=(pg1 pg2) followers=(dr1 dr2); else servers=(dr1 dr2) followers=(pg1 pg2); fi
  place['a server of the writing site']=${servers[0]} place['a server of the following site']=${followers[0]}
}

postgresql_programs() { at "$1" sh -c 'echo /usr/lib/postgresql/*/bin'; }

set_up_first_site() {
  writes_at first
  form_cluster
  follow "$page" 'Start PostgreSQL'
  connect_client
}

form_second_site() {
  local found
  boot "${second_site[@]}"
  site_page "Form the second site's cluster" 1
  value[bin]=$(postgresql_programs dr1)
  mapfile -t found < <(tokens dr1)
  value[token@dr2]=${found[0]-} value[token@dr-witness]=${found[1]-}
  site_page "Form the second site's cluster" 2
}

# site_token MACHINE: the token that "site add" has just printed there.
site_token() { sed -n "s/.*setup --follow - .*<<<'\(.*\)'.*/\1/p" "$work/output.$1" | grep .; }

# The client must learn of the second site's servers and authority, so it starts again.
restart_inserts() {
  touch "$work/enough"
  within 30 answers "$(primary)" "select count(pg_terminate_backend(pid)) from pg_stat_activity where usename = 'app'" 0
  wait "$inserts" || true
  rm "$work/enough"
  connection=$1
  keep_inserting
}

pair_sites() {
  site_page 'Start following' 1
  value[site-token]=$(site_token pg1)
  site_page 'Start following' 2
  both_sites_healthy
  site_page 'Start following' 3
}

prepare_clients() {
  place["the application's machine"]=witness
  site_page 'Prepare the clients'
  copy witness /root/ca.crt client /ca.crt
  restart_inserts "$(grep -A 2 '^host=' docs/operate/SECOND_SITE.md)"
  [[ $(client_with 'host=10.0.1.1 target_session_attrs=standby') == 1 ]] || fail 'the second site serves no reads'
  [[ $(http_status dr1 /primary) == 503 && $(http_status dr1 /replica) == 200 ]] || fail 'dr1 has wrong health checks'
}

http_status() {
  at witness bash -c "exec 3<>/dev/tcp/${address[$1]}/8008 && printf 'GET $2 HTTP/1.0\r\n\r\n' >&3 && head -n 1 <&3" | cut -d ' ' -f 2
}

# lacked_by MACHINE LEDGER: prints the acknowledged rows that the server lacks, and fails if it does not answer.
lacked_by() { rows_on "$1" >"$work/rows" && { grep -E '^.{36}$' "$2" | grep -vxFf "$work/rows" || true; }; }
has_rows() { lacked_by "$@" >"$work/lacked" && [[ ! -s $work/lacked ]]; }

# has_ledger MACHINE...: waits until each has all acknowledged rows, apart from those that a disaster has lost.
has_ledger() {
  local machine
  inserts_go_on
  touch "$work/given-up"
  grep -vxFf "$work/given-up" "$work/acks" >"$work/ledger"
  for machine; do within 120 has_rows "$machine" "$work/ledger"; done
  say "$* have all $(wc -l <"$work/ledger") acknowledged inserts"
}

both_sites_healthy() {
  synchronous
  has_ledger "${servers[@]}" "${followers[@]}"
  within 120 at "${servers[0]}" rale-pg check
  within 120 at "${followers[0]}" rale-pg check
}

has_backup() { grep 'the last backup ended' <<<"$(at "$1" rale-pg check)"; }

back_up_both_sites() {
  install -d -m 1777 "$work/machines/"{first,second}-backups
  value[first-repository]=/mnt/first-backups value[second-repository]=/mnt/second-backups
  site_page 'Backups'
  both_sites_healthy
  has_backup pg1 || fail 'the first site has no backup'
  [[ -z $(find "$work/machines/second-backups" -name '0000*') ]] || fail 'the following site archives WAL'
}

# fail_over: the writing site's primary loses power, and boots again.
fail_over() {
  local lost
  lost=$(primary)
  say "$lost, the primary, loses power"
  power_off "$lost"
  inserts_go_on
  has_ledger "$(primary)" "${followers[@]}"
  boot "$lost"
  both_sites_healthy
}

# A following site has no primary to lose, so the second site has its failover in switch_there_and_back.
fail_over_at_both_sites() {
  fail_over
  say 'dr1, which follows, loses power'
  power_off dr1
  has_ledger dr2
  boot dr1
  both_sites_healthy
}

# A clone would replace these directories.
inodes() {
  local machine
  for machine in pg1 pg2 dr1 dr2; do at $machine stat -c %i $data_directory/global; done
}

# switch_sites first|second
switch_sites() {
  local before
  before=$(inodes)
  refused 'has not been demoted' at "${followers[0]}" rale-pg site promote --yes
  site_page 'Switch sites'
  writes_at "$1"
  both_sites_healthy
  [[ $(inodes) == "$before" ]] || fail 'the switch has cloned a server'
}

switch_there_and_back() {
  switch_sites second
  within 120 has_backup dr1
  fail_over
  switch_sites first
}

# The line fails first, so that the first site has acknowledged commits that the second site lacks.
lose_first_site() {
  local machine
  say 'the line between the sites fails, and then the first site loses power'
  disconnect_sites
  inserts_go_on
  within 60 reports pg1 'no server of the other site answers'
  capture pg1 rale-pg list
  inserts_go_on
  for machine in "${machines[@]}"; do power_off "$machine"; done
  connect_sites
  lacked_by dr1 "$work/acks" >"$work/lacked.dr1"
  lacked_by dr2 "$work/acks" | grep -xFf "$work/lacked.dr1" >"$work/given-up" || fail 'the disaster has lost nothing'
  tail -n "$(wc -l <"$work/given-up")" "$work/acks" | cmp - "$work/given-up" || fail 'the lost rows are not the last ones'
  site_page 'The writing site is lost'
  writes_at second
  synchronous
  has_ledger dr1 dr2
  say "the forced promotion has given up $(wc -l <"$work/given-up") rows"
}

# reports MACHINE PATTERN: whatever the exit code of check.
reports() { grep -e "$2" <<<"$(at "$1" rale-pg check 2>&1)"; }

stays_out() { grep 'the other site was promoted after' <<<"$(at "$1" rale-pg status 2>&1)"; }

demote_first_site() {
  local machine
  for machine in pg1 pg2; do within 120 stays_out $machine; done
  capture pg1 rale-pg list
  ! (servers=(pg1 pg2) && primary) || fail 'the lost site has elected a primary'
  place['a server of the returned site']=pg1
  site_page 'The lost site returns'
  has_ledger pg1 pg2
  capture pg1 rale-pg list
}

bring_first_site_back() {
  local machine kept
  say 'the first site boots'
  boot "${machines[@]}"
  demote_first_site

  for machine in pg1 pg2; do
    kept=$(at $machine sh -c "ls -d $data_directory.kept-*") || fail "$machine has not kept its data"
    place['the server with the kept data']=$machine value[kept]=$kept value[table]=load value[database]=app
    value[scratch]=/var/lib/postgresql/scratch
    follow docs/repair/CLONING.md 'Reading a kept data directory'
    at $machine sh -c 'cat ~/kept-rows' >"$work/kept-rows"
    ! grep -vxFf "$work/kept-rows" "$work/given-up" || fail "$kept lacks rows on $machine"
    site_page 'Recover the lost commits'
  done
  say "both servers of the returned site have kept all $(wc -l <"$work/given-up") rows"
  sed "s/.*/insert into load values ('&');/" "$work/given-up" | client
  : >"$work/given-up"
  both_sites_healthy
  no_row_lost
}

drill() {
  local started
  started=$(start_time "$(primary)")
  refused 'still writes' at dr1 rale-pg site promote --force --yes
  site_page 'A drill' 1
  write_in_drill
  within 60 reports pg1 'holds a drill'
  within 60 reports dr1 'holds a drill'
  refused 'holds a drill' at pg1 rale-pg site demote --yes
  [[ $(http_status dr1 /read-only) == 503 && $(http_status dr2 /read-only) == 503 ]] || fail 'the drill passes a health check'
  capture pg1 rale-pg check
  inserts_go_on
  end_drill
  [[ $(start_time "$(primary)") == "$started" ]] || fail "the drill has restarted the first site's primary"
}

write_in_drill() {
  local machine
  for machine in dr1 dr2; do
    ! answers "$machine" 'select true' t || fail "$machine keeps its usual port in a drill"
  done
  at dr1 runuser -u postgres -- env -C / psql -Xq -p 15432 -c 'create table drill ()' ||
    at dr2 runuser -u postgres -- env -C / psql -Xq -p 15432 -c 'create table drill ()'
}

end_drill() {
  place["a server of the drill's site"]=dr1
  site_page 'A drill' 2
  has_ledger dr1 dr2
  answers dr1 "select to_regclass('drill') is null" t || fail "dr1 still has the drill's table"
  run_script 'dr1 and dr2' "rm -rf $data_directory.kept-*"
  both_sites_healthy
}

take_demotion_back() {
  logged pg1 rale-pg site demote --yes
  within 60 reports dr1 'site promote'
  capture pg1 rale-pg check
  capture dr1 rale-pg check
  disconnect_sites
  place['a server of the demoted site']=pg1
  site_page 'Take a demotion back'
  inserts_go_on
  connect_sites
  both_sites_healthy
}

site_verifier() { sql "$(primary)" "select rolpassword from pg_authid where rolname = 'rale_site'"; }

change_site_password() {
  local before
  before=$(site_verifier)
  site_page 'Change the password' 1
  value[site-token]=$(site_token pg1)
  site_page 'Change the password' 2
  [[ $(site_verifier) != "$before" ]] || fail 'the password is the same'
  sql "$(primary)" "select count(pg_terminate_backend(pid)) from pg_stat_activity where usename = 'rale_site'"
  both_sites_healthy
}

end_pairing() {
  site_page 'End the pairing'
  within 60 answers "$(primary)" "select count(*) from pg_replication_slots where slot_name ~ 'dr[12]'" 0
  within 60 answers "$(primary)" "select count(*) from pg_roles where rolname = 'rale_site' and rolcanlogin" 0
  healthy
  no_row_lost
  say 'the second site becomes an independent cluster'
  refused 'is running' at dr1 rale-pg site promote --force --yes
  logged dr1 rale-pg site promote --force --both-write --yes
  logged dr1 rale-pg site remove --yes
  within 120 at dr1 rale-pg check
}
