# shellcheck shell=bash
# Upgrades a pair of sites of the last release, with backups, and takes it through a drill and a disaster, under inserts.
# shellcheck disable=SC2034,SC2154 # variables of scripts/package-trial

older_sites() {
  pair_older_sites
  upgrade_site dr1 dr2 dr-witness
  upgrade_site pg1 pg2 witness
  check_upgraded_sites
  drill_while_production_reboots
  change_rule
  lose_first_site
  within 120 has_backup dr1
  boot_first_site_without_the_line
  has_rule "$(primary)" || fail 'the site that has taken over lacks the rule'
}

pair_older_sites() {
  local machine
  writes_at first
  set_up_older
  connect_client
  say "the second site is set up with the package of $from"
  boot "${second_site[@]}"
  for machine in "${second_site[@]}"; do install_with_postgresql "$machine"; done
  logged dr1 ralectrl INIT
  place['any member']=dr1
  for machine in dr2 dr-witness; do joins_raled $machine; done
  pair_sites
  prepare_clients
  back_up_both_sites
  logged pg1 rale-pg config set work_mem=12MB --yes
}

# upgrade_site SERVER SERVER WITNESS
upgrade_site() {
  local machine started machines=("$@")
  started=$(start_time "$(primary)")
  say "$* are upgraded"
  place['every machine']=$*
  logged "$3" ralectrl BACKUP --force /root/rale.backup
  follow docs/operate/OPERATIONS.md 'Upgrade RALE' 1
  for machine in "$1" "$2"; do within 60 current "$machine" rale-pg; done
  synchronous
  has_ledger pg1 pg2 dr1 dr2
  [[ $(start_time "$(primary)") == "$started" ]] || fail 'the upgrade restarted the primary'
}

check_upgraded_sites() {
  local machine
  for machine in dr1 "$(primary)"; do within 60 at "$machine" ralectrl DOCTOR; done
  logged "$(primary)" rale-pg config import --yes
  # The pair is united already, and the command can be repeated.
  site_page 'Unite an existing pair'
  within 60 answers dr2 'show work_mem' 12MB
  both_sites_healthy
  say "the backup of $from is replayed, with the WAL that both releases have archived"
  logged "$(primary)" rale-pg backup verify --yes
}

drill_while_production_reboots() {
  local machine
  site_page 'A drill' 1
  write_in_drill
  say 'production loses power during the drill, and boots'
  for machine in "${machines[@]}"; do power_off "$machine"; done
  boot "${machines[@]}"
  within 120 primary
  synchronous
  end_drill
}

change_rule() {
  local machine
  logged pg1 bash -e -o pipefail -c \
    "rale-pg config show | sed '/^\[pg_hba.conf\]/a hostssl app guest 10.0.0.0/24 scram-sha-256' | rale-pg config apply - --yes"
  for machine in dr1 dr2; do within 60 has_rule $machine; done
}

has_rule() { answers "$1" "select count(*) from pg_hba_file_rules where 'guest' = any (user_name)" 1; }

boot_first_site_without_the_line() {
  local machine
  say 'the first site boots without the line'
  disconnect_sites
  boot "${machines[@]}"
  within 120 reports pg1 'site confirm'
  capture pg1 rale-pg check
  # The client would find a primary here first.
  has_ledger dr1 dr2
  ! (servers=(pg1 pg2) && primary) || fail 'the lost site has elected a primary'
  connect_sites
  demote_first_site
  say "the ledger lacks only the $(wc -l <"$work/given-up") rows that the forced promotion has given up"
}
