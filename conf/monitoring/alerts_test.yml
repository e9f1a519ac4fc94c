# promtool test rules conf/monitoring/alerts_test.yml
rule_files:
  - alerts.yml
evaluation_interval: 1m

tests:
  - name: a healthy cluster raises no alert
    interval: 1m
    input_series:
      - {series: 'up{job="rale",instance="a"}', values: "1x60"}
      - {series: 'rale_has_leader{instance="a"}', values: "1x60"}
      - {series: 'rale_is_leader{instance="a"}', values: "1x60"}
      - {series: 'rale_voters{instance="a"}', values: "3x60"}
      - {series: 'rale_voters_online{instance="a"}', values: "3x60"}
      - {series: 'rale_state{instance="a",state="ok"}', values: "1x60"}
      - {series: 'rale_cluster_warning{instance="a"}', values: "0x60"}
      - {series: 'rale_data_memory_bytes{instance="a"}', values: "50x60"}
      - {series: 'rale_data_memory_limit_bytes{instance="a"}', values: "100x60"}
      - {series: 'rale_live_bytes{instance="a"}', values: "50x60"}
      - {series: 'rale_max_size_bytes{instance="a"}', values: "100x60"}
      - {series: 'rale_leader_changes_total{instance="a"}', values: "1x60"}
      - {series: 'rale_sync_duration_seconds_bucket{instance="a",le="0.1"}', values: "0+60x60"}
      - {series: 'rale_sync_duration_seconds_bucket{instance="a",le="+Inf"}', values: "0+60x60"}
    alert_rule_test:
      - {eval_time: 50m, alertname: RaleNoLeader}
      - {eval_time: 50m, alertname: RaleNoNode}
      - {eval_time: 50m, alertname: RaleQuorumAtRisk}
      - {eval_time: 50m, alertname: RaleMemberAway}
      - {eval_time: 50m, alertname: RaleNodeBroken}
      - {eval_time: 50m, alertname: RaleTwoClusters}
      - {eval_time: 50m, alertname: RaleDiskSlow}
      - {eval_time: 50m, alertname: RaleStoreNearlyFull}
      - {eval_time: 50m, alertname: RaleMemoryNearlyFull}
      - {eval_time: 50m, alertname: RaleLimitNearlyReached}
      - {eval_time: 50m, alertname: RaleLeaderChanges}

  - name: each fault raises its alert
    interval: 1m
    input_series:
      - {series: 'up{job="rale",instance="a"}', values: "1x60"}
      - {series: 'up{job="rale",instance="b"}', values: "0x60"}
      - {series: 'rale_has_leader{instance="c"}', values: "0x60"}
      - {series: 'rale_is_leader{instance="a"}', values: "1x60"}
      - {series: 'rale_voters{instance="a"}', values: "3x60"}
      - {series: 'rale_voters_online{instance="a"}', values: "2x60"}
      - {series: 'rale_state{instance="a",state="disk_full"}', values: "1x60"}
      - {series: 'rale_cluster_warning{instance="a"}', values: "1x60"}
      - {series: 'rale_data_memory_bytes{instance="a"}', values: "90x60"}
      - {series: 'rale_data_memory_limit_bytes{instance="a"}', values: "100x60"}
      - {series: 'rale_limit_usage_ratio{instance="a",limit="leases"}', values: "0.9x60"}
      - {series: 'rale_limit_usage_ratio{instance="a",limit="watches"}', values: "0.7x60"}
      - {series: 'rale_live_bytes{instance="a"}', values: "90x60"}
      - {series: 'rale_max_size_bytes{instance="a"}', values: "100x60"}
      - {series: 'rale_leader_changes_total{instance="a"}', values: "0+1x60"}
      - {series: 'rale_sync_duration_seconds_bucket{instance="a",le="0.1"}', values: "0+30x60"}
      - {series: 'rale_sync_duration_seconds_bucket{instance="a",le="0.25"}', values: "0+60x60"}
      - {series: 'rale_sync_duration_seconds_bucket{instance="a",le="+Inf"}', values: "0+60x60"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="RaleNoLeader"}', value: 1}
          - {labels: '{alertname="RaleQuorumAtRisk"}', value: 1}
          - {labels: '{alertname="RaleMemberAway"}', value: 1}
          - {labels: '{alertname="RaleNodeBroken"}', value: 1}
          - {labels: '{alertname="RaleTwoClusters"}', value: 1}
          - {labels: '{alertname="RaleDiskSlow"}', value: 1}
          - {labels: '{alertname="RaleStoreNearlyFull"}', value: 1}
          - {labels: '{alertname="RaleMemoryNearlyFull"}', value: 1}
          - {labels: '{alertname="RaleLimitNearlyReached"}', value: 1}
          - {labels: '{alertname="RaleLeaderChanges"}', value: 1}

  - name: it is critical when no node answers
    interval: 1m
    input_series:
      - {series: 'up{job="rale",instance="a"}', values: "1x20 0x40"}
      - {series: 'up{job="rale",instance="b"}', values: "0x60"}
    alert_rule_test:
      - {eval_time: 15m, alertname: RaleNoNode}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RaleNoNode",alertstate="firing",severity="critical"})
        eval_time: 30m
        exp_samples:
          - {labels: '{}', value: 1}

  - name: five voters may miss one
    interval: 1m
    input_series:
      - {series: 'rale_is_leader{instance="a"}', values: "1x60"}
      - {series: 'rale_voters{instance="a"}', values: "5x60"}
      - {series: 'rale_voters_online{instance="a"}', values: "4x20 3x40"}
    alert_rule_test:
      - {eval_time: 15m, alertname: RaleQuorumAtRisk}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RaleQuorumAtRisk",alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{}', value: 1}

  - name: a certificate begins its last 30 days after 20 minutes
    interval: 1m
    input_series:
      - {series: 'rale_certificate_expiry_timestamp_seconds{instance="a"}', values: "2593200x60"}
    alert_rule_test:
      - {eval_time: 15m, alertname: RaleCertificateExpires}
    promql_expr_test:
      - expr: count(ALERTS{alertname="RaleCertificateExpires",alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{}', value: 1}

  - name: a healthy PostgreSQL raises no alert under load, or at a switchover
    interval: 1m
    input_series:
      - {series: 'rale_pg_has_primary{job="rale",instance="a",agent="rale-pg",pg_cluster="main"}', values: "1x9 0 1x20"}
      - {series: 'rale_pg_failover_candidates{job="rale",instance="a",agent="rale-pg",pg_cluster="main"}', values: "1x9 0 0 1x20"}
      - {series: 'rale_pg_writes_waiting{job="rale",instance="a",agent="rale-pg",pg_cluster="main"}', values: "0x30"}
      - {series: 'rale_pg_archive_failing{job="rale",instance="a",agent="rale-pg",pg_cluster="main"}', values: "0x30"}
      - {series: 'rale_pg_standby_lag_seconds{job="rale",instance="a",agent="rale-pg",pg_cluster="main",server="pg2"}', values: "1x30"}
      - {series: 'rale_pg_standby_lag_bytes{job="rale",instance="a",agent="rale-pg",pg_cluster="main",server="pg2"}', values: "90000000x30"}
      # A delayed standby, of which an older raled knows only the lag.
      - {series: 'rale_pg_standby_lag_seconds{job="rale",instance="a",agent="rale-pg",pg_cluster="main",server="pg3"}', values: "3600x30"}
      - {series: 'rale_pg_standby_lag_seconds{job="rale",instance="b",agent="rale-pg",pg_cluster="main",server="pg3"}', values: "3600x30"}
      - {series: 'rale_pg_standby_delayed{job="rale",instance="a",agent="rale-pg",pg_cluster="main",server="pg3"}', values: "1x30"}
      - {series: 'rale_pg_timeline{job="rale",instance="a",agent="rale-pg",pg_cluster="main"}', values: "2x10 3x20"}
      - {series: 'rale_pg_last_promotion_planned{job="rale",instance="a",agent="rale-pg",pg_cluster="main"}', values: "0x10 _ 1x19"}
      - {series: 'rale_pg_view{job="rale",instance="a",state="current"}', values: "1x30"}
      - {series: 'rale_pg_view{job="rale",instance="b",state="partial"}', values: "1x30"}
    promql_expr_test:
      - expr: count by (alertname, pg_cluster) (ALERTS{alertname=~"RalePg.*",alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count by (alertname, pg_cluster) (ALERTS{alertname=~"RalePg.*",alertstate="firing"})
        eval_time: 11m
        exp_samples: []
      - expr: count by (alertname, pg_cluster) (ALERTS{alertname=~"RalePg.*",alertstate="firing"})
        eval_time: 20m
        exp_samples: []

  - name: three nodes that see no primary raise one alert, which outlasts a node
    interval: 1m
    input_series:
      - {series: 'rale_pg_has_primary{job="rale",instance="a",agent="rale-pg",pg_cluster="main"}', values: "0x5 stale"}
      - {series: 'rale_pg_has_primary{job="rale",instance="b",agent="rale-pg",pg_cluster="main"}', values: "0x20"}
      - {series: 'rale_pg_has_primary{job="rale",instance="c",agent="rale-pg",pg_cluster="main"}', values: "0x20"}
      - {series: 'rale_pg_failover_candidates{job="rale",instance="b",agent="rale-pg",pg_cluster="main"}', values: "0x20"}
    promql_expr_test:
      - expr: count by (alertname, pg_cluster) (ALERTS{alertname=~"RalePg.*",alertstate="firing"})
        eval_time: 0m
        exp_samples: []
      - expr: count by (alertname, pg_cluster) (ALERTS{alertname=~"RalePg.*",alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="RalePgNoPrimary",pg_cluster="main"}', value: 1}
      - expr: count by (alertname, pg_cluster) (ALERTS{alertname=~"RalePg.*",alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="RalePgNoPrimary",pg_cluster="main"}', value: 1}
      - expr: count by (alertname, pg_cluster) (ALERTS{alertname=~"RalePg.*",alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="RalePgNoPrimary",pg_cluster="main"}', value: 1}

  - name: each fault of PostgreSQL raises its alert once
    interval: 1m
    input_series:
      - {series: 'rale_pg_has_primary{job="rale",instance="a",agent="rale-pg",pg_cluster="main"}', values: "1x20"}
      - {series: 'rale_pg_failover_candidates{job="rale",instance="a",agent="rale-pg",pg_cluster="main"}', values: "0x20"}
      - {series: 'rale_pg_writes_waiting{job="rale",instance="a",agent="rale-pg",pg_cluster="main"}', values: "1x20"}
      - {series: 'rale_pg_archive_failing{job="rale",instance="a",agent="rale-pg",pg_cluster="main"}', values: "1x20"}
      - {series: 'rale_pg_standby_lag_seconds{job="rale",instance="a",agent="rale-pg",pg_cluster="main",server="pg2"}', values: "10x20"}
      - {series: 'rale_pg_standby_lag_bytes{job="rale",instance="a",agent="patroni",pg_cluster="lab",server="pg2"}', values: "20000000x20"}
      - {series: 'rale_pg_view{job="rale",instance="a",state="forbidden"}', values: "1x20"}
      - {series: 'rale_pg_has_primary{job="rale",instance="b",agent="rale-pg",pg_cluster="main"}', values: "1x20"}
      - {series: 'rale_pg_failover_candidates{job="rale",instance="b",agent="rale-pg",pg_cluster="main"}', values: "0x20"}
      - {series: 'rale_pg_writes_waiting{job="rale",instance="b",agent="rale-pg",pg_cluster="main"}', values: "1x20"}
      - {series: 'rale_pg_archive_failing{job="rale",instance="b",agent="rale-pg",pg_cluster="main"}', values: "1x20"}
      - {series: 'rale_pg_standby_lag_seconds{job="rale",instance="b",agent="rale-pg",pg_cluster="main",server="pg2"}', values: "10x20"}
      - {series: 'rale_pg_standby_lag_bytes{job="rale",instance="b",agent="patroni",pg_cluster="lab",server="pg2"}', values: "20000000x20"}
      - {series: 'rale_pg_view{job="rale",instance="b",state="forbidden"}', values: "1x20"}
    promql_expr_test:
      - expr: count by (alertname, pg_cluster) (ALERTS{alertname=~"RalePg.*",alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="RalePgNoFailoverCandidate",pg_cluster="main"}', value: 1}
          - {labels: '{alertname="RalePgWritesWait",pg_cluster="main"}', value: 1}
          - {labels: '{alertname="RalePgArchiveFailing",pg_cluster="main"}', value: 1}
          - {labels: '{alertname="RalePgStandbyLags",pg_cluster="main"}', value: 1}
          - {labels: '{alertname="RalePgStandbyLags",pg_cluster="lab"}', value: 1}
          - {labels: '{alertname="RalePgNotMonitored"}', value: 1}

  - name: a failover raises one alert for a while, even if its cause is not known
    interval: 1m
    input_series:
      - {series: 'rale_pg_timeline{job="rale",instance="a",agent="rale-pg",pg_cluster="main"}', values: "2x9 stale"}
      - {series: 'rale_pg_timeline{job="rale",instance="b",agent="rale-pg",pg_cluster="main"}', values: "2x9 3x30"}
      - {series: 'rale_pg_timeline{job="rale",instance="c",agent="rale-pg",pg_cluster="main"}', values: "2x9 3x30"}
      - {series: 'rale_pg_last_promotion_planned{job="rale",instance="b",agent="rale-pg",pg_cluster="main"}', values: "1x9 0x30"}
      - {series: 'rale_pg_timeline{job="rale",instance="b",agent="patroni",pg_cluster="lab"}', values: "7x9 8x30"}
    promql_expr_test:
      - expr: count by (alertname, pg_cluster) (ALERTS{alertname=~"RalePg.*",alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname, pg_cluster) (ALERTS{alertname=~"RalePg.*",alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="RalePgFailover",pg_cluster="main"}', value: 1}
          - {labels: '{alertname="RalePgFailover",pg_cluster="lab"}', value: 1}
      - expr: count by (alertname, pg_cluster) (ALERTS{alertname=~"RalePg.*",alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: a lasting problem raises an alert unless it has a rule of its own
    interval: 1m
    input_series:
      - {series: 'rale_pg_problems{job="rale",instance="a",agent="rale-pg",pg_cluster="main",server="pg2",code="slot_retains_wal",severity="warning"}', values: "1x20"}
      - {series: 'rale_pg_problems{job="rale",instance="b",agent="rale-pg",pg_cluster="main",server="pg2",code="slot_retains_wal",severity="warning"}', values: "1x20"}
      - {series: 'rale_pg_problems{job="rale",instance="a",agent="rale-pg",pg_cluster="main",server="pg2",code="standby_lagging",severity="warning"}', values: "1x20"}
    promql_expr_test:
      - expr: count by (code, severity) (ALERTS{alertname="RalePgProblem",alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{code="slot_retains_wal",severity="warning"}', value: 1}

  - name: WAL that keeps waiting raises an alert, and a short backlog does not
    interval: 1m
    input_series:
      - {series: 'rale_pg_unarchived_wal_age_seconds{job="rale",instance="a",agent="rale-pg",pg_cluster="main"}', values: "0+60x10"}
      - {series: 'rale_pg_unarchived_wal_age_seconds{job="rale",instance="a",agent="rale-pg",pg_cluster="bulk"}', values: "0+30x8 0"}
    promql_expr_test:
      - expr: count by (pg_cluster) (ALERTS{alertname="RalePgArchiveLags",alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{pg_cluster="main"}', value: 1}

  - name: two sites raise their own alerts, and a failover at the other site raises none
    interval: 1m
    input_series:
      - {series: 'rale_pg_problems{job="rale",instance="a",agent="rale-pg",pg_cluster="split",code="sites_both_write",severity="critical"}', values: "1x20"}
      - {series: 'rale_pg_problems{job="rale",instance="a",agent="rale-pg",pg_cluster="first",code="site_not_following",severity="warning"}', values: "1x20"}
      - {series: 'rale_pg_problems{job="rale",instance="a",agent="rale-pg",pg_cluster="second",code="primary_unreachable",severity="warning"}', values: "1x20"}
      - {series: 'rale_pg_problems{job="rale",instance="a",agent="rale-pg",pg_cluster="brief",code="primary_unreachable",severity="warning"}', values: "_x15 1 1"}
      - {series: 'rale_pg_problems{job="rale",instance="a",agent="rale-pg",pg_cluster="one",server="pg2",code="primary_unreachable",severity="warning"}', values: "1x20"}
    promql_expr_test:
      - expr: count by (alertname, pg_cluster) (ALERTS{alertname=~"RalePg.*",alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="RalePgSitesConflict",pg_cluster="split"}', value: 1}
          - {labels: '{alertname="RalePgSiteNotFollowing",pg_cluster="first"}', value: 1}
          - {labels: '{alertname="RalePgSiteNotFollowing",pg_cluster="second"}', value: 1}
          - {labels: '{alertname="RalePgProblem",pg_cluster="one"}', value: 1}
