# Alert rules for Prometheus. They expect the nodes under the job "rale"; operate/MONITORING.md has the rest.
groups:
  - name: rale
    rules:
      - alert: RaleNoLeader
        expr: rale_has_leader == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} knows no leader, and serves neither writes nor linearizable reads"
          runbook: "GET /ready on that node says which nodes are missing and why: start the missing nodes, or repair the network to them."

      - alert: RaleNoNode
        expr: absent(up{job="rale"} == 1)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "no RALE node answers Prometheus"
          runbook: "Start raled on each node (systemctl start raled). If they are running, check http_ip, http_port and the network between them and Prometheus."

      - alert: RaleQuorumAtRisk
        expr: >-
          rale_is_leader == 1 and rale_voters_online < rale_voters
          and rale_voters_online <= floor(rale_voters / 2) + 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "one more failure stops the cluster of {{ $labels.instance }}"
          runbook: "ralectrl LIST --pretty shows which node is offline: start it again, or replace it as operate/OPERATIONS.md says."

      - alert: RaleMemberAway
        expr: up{job="rale"} == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          runbook: "Read the log of raled on that machine, and start it; if its disk is gone, replace the node as operate/OPERATIONS.md says."

      - alert: RaleNodeBroken
        expr: rale_state{state=~"contested|diverged|disk_full|heap_full|no_link|removed|reverted|superseded|two_clusters"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "the state of {{ $labels.instance }} is {{ $labels.state }}"
          runbook: "GET /ready on that node says what to do; operate/MONITORING.md explains each state."

      - alert: RaleTwoClusters
        expr: rale_cluster_warning == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} reports a second cluster, so clients may get different answers"
          runbook: "Read cluster_warning in that node's STATUS, and choose one cluster as repair/STORE_REPAIR.md says; empty no data directory before that."

      - alert: RaleDiskSlow
        expr: histogram_quantile(0.99, rate(rale_sync_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "the 99th percentile of syncs is {{ $value | humanizeDuration }} on {{ $labels.instance }}"
          runbook: "Look for other programs that write to the disk of cluster.db (iostat -x 1), or move the data directory to a faster disk."

      - alert: RaleStoreNearlyFull
        expr: rale_live_bytes / rale_max_size_bytes > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "the data of {{ $labels.instance }} takes {{ $value | humanizePercentage }} of max_size"
          runbook: "Delete unused keys (ralectrl KEYS lists them), or raise max_size on all nodes and restart them one by one."

      - alert: RaleMemoryNearlyFull
        expr: rale_data_memory_bytes / rale_data_memory_limit_bytes > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "the data of {{ $labels.instance }} takes {{ $value | humanizePercentage }} of the memory that the smallest voter has for it"
          runbook: "Delete unneeded keys (ralectrl KEYS lists them), or restart the node that STATUS names in memory_limit_node with a larger heap (RALE_JAVA_OPTS=-Xmx...)."

      - alert: RaleLimitNearlyReached
        expr: rale_limit_usage_ratio > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "clients use {{ $value | humanizePercentage }} of the {{ $labels.limit }} that {{ $labels.instance }} allows"
          runbook: "Run ralectrl DOCTOR, which says what to reduce or raise. At the limit, applications are refused; rale-pg has a reserve."

      - alert: RaleLeaderChanges
        expr: increase(rale_leader_changes_total[15m]) >= 4
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has seen {{ $value | humanize }} changes of leader in 15 minutes"
          runbook: "Compare round trips, loss and syncs of the nodes for a bad network, a slow disk or an overloaded host; store/CONFIGURATION.md explains when to raise the timeouts."

      - alert: RaleCertificateExpires
        expr: rale_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        labels:
          severity: warning
        annotations:
          summary: "the certificate of {{ $labels.instance }} has {{ $value | humanizeDuration }} left"
          runbook: "Renew it (rale-certificates renew), and copy it over the old one."

  # Every node reports the same PostgreSQL clusters, so these rules drop the label "instance".
  - name: rale-postgresql
    rules:
      - alert: RalePgNoPrimary
        expr: max by (job, agent, pg_cluster) (rale_pg_has_primary) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "PostgreSQL {{ $labels.pg_cluster }} has no primary"
          runbook: "rale-pg list or patronictl list says why. If the cluster was retired, delete its keys."

      - alert: RalePgWritesWait
        expr: max by (job, agent, pg_cluster) (rale_pg_writes_waiting) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "commits on PostgreSQL {{ $labels.pg_cluster }} wait for a synchronous standby"
          runbook: "synchronous_mode is strict, and no standby streams. Start a standby."

      - alert: RalePgNoFailoverCandidate
        expr: max by (job, agent, pg_cluster) (rale_pg_failover_candidates and rale_pg_has_primary == 1) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "PostgreSQL {{ $labels.pg_cluster }} has no standby that could take over"
          runbook: "The page of any node shows which standby is missing or does not stream. Start it, or read its log."

      - alert: RalePgStandbyLags
        # Patroni reports no lag in seconds. Raise the 16 MB if it writes that much WAL within its loop_wait.
        expr: >-
          max by (job, agent, pg_cluster, server) (rale_pg_standby_lag_seconds >= 10
          or (rale_pg_standby_lag_bytes > 16 * 1024 * 1024 unless rale_pg_standby_lag_seconds))
          unless on (job, agent, pg_cluster, server) rale_pg_standby_delayed == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "standby {{ $labels.server }} of PostgreSQL {{ $labels.pg_cluster }} is far behind"
          runbook: "Check its disk and network, and whether a long query or a pause holds up its replay."

      - alert: RalePgArchiveFailing
        expr: max by (job, agent, pg_cluster) (rale_pg_archive_failing) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "archive_command of PostgreSQL {{ $labels.pg_cluster }} fails"
          runbook: "The primary's log has the error. Fix it before pg_wal fills the disk."

      - alert: RalePgArchiveLags
        expr: >-
          max by (job, agent, pg_cluster) (rale_pg_unarchived_wal_age_seconds >= 300
          unless rale_pg_archive_failing == 1)
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "WAL of PostgreSQL {{ $labels.pg_cluster }} has waited {{ $value }} s for the archive"
          runbook: "A restore could not reach the present. rale-pg check says whether the archiver hangs or is too slow."

      - alert: RalePgSitesConflict
        expr: max by (job, agent, pg_cluster, code) (rale_pg_problems{code=~"sites_both_follow|sites_both_write"})
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "PostgreSQL {{ $labels.pg_cluster }} does not have exactly one writing site: {{ $labels.code }}"
          runbook: "rale-pg list names the command that ends it, and the site at which to run it."

      - alert: RalePgSiteNotFollowing
        # The first is what the writing site reports, and the second what the following site does.
        expr: >-
          max by (job, agent, pg_cluster) (rale_pg_problems{code="site_not_following"}
          or rale_pg_problems{code="primary_unreachable",server=""})
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "the following site of PostgreSQL {{ $labels.pg_cluster }} does not get the latest commits"
          runbook: "Run rale-pg list at both sites. Silence does not prove that the other site has failed."

      - alert: RalePgProblem
        # All that rale-pg check reports, except maintenance and what the rules above cover.
        expr: >-
          max by (job, agent, pg_cluster, server, code, severity) (rale_pg_problems{
          code!~"maintenance|no_primary|primary_not_writable|waiting_for_sync_standby",
          code!~"no_failover_candidate|standby_lagging|archive_failing",
          code!~"sites_both_follow|sites_both_write|site_not_following"}
          unless rale_pg_problems{code="primary_unreachable",server=""})
        for: 15m
        annotations:
          summary: "server {{ $labels.server }} of PostgreSQL {{ $labels.pg_cluster }} has the problem {{ $labels.code }}"
          runbook: "The page of any node has the message and what to do; repair/PROBLEMS.md explains the code."

      - alert: RalePgFailover
        # The timeline needs no synchronised clocks, and every agent reports it.
        expr: >-
          max by (job, agent, pg_cluster) (rale_pg_timeline)
          > min by (job, agent, pg_cluster) (min_over_time(rale_pg_timeline[15m]))
          unless max by (job, agent, pg_cluster) (rale_pg_last_promotion_planned) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "PostgreSQL {{ $labels.pg_cluster }} has failed over, and is on timeline {{ $value }}"
          runbook: "The page of any node has the history. Find out why the old primary failed, and check that it is back as a standby."

      - alert: RalePgNotMonitored
        expr: >-
          max by (job, state) (rale_pg_view{state=~"forbidden|partial"})
          unless on (job) rale_pg_view{state="current"}
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "the alerts may miss PostgreSQL clusters: the view is {{ $labels.state }}"
          runbook: "forbidden: grant Prometheus's user read on all keys, or remove this rule if there is no PostgreSQL. partial: see the limits in operate/MONITORING.md."
