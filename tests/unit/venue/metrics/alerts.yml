# For `promtool test rules`: a well venue raises nothing, and each trouble its own alert.
rule_files: [../../../../config/monitoring/quorate.rules.yml]
evaluation_interval: 5s

tests:
  - interval: 5s
    name: a well venue, then nobody leads, then a node and the gateway are gone
    input_series:
      - {series: 'up{job="quorate", cluster="c", process="n1"}', values: "1+0x300"}
      - {series: 'up{job="quorate", cluster="c", process="n2"}', values: "1+0x200 0+0x100"}
      - {series: 'quorate_node_accepting{cluster="c", process="n1"}', values: "1+0x100 0+0x200"}
      - {series: 'quorate_node_accepting{cluster="c", process="n2"}', values: "0+0x200"}
      - {series: 'quorate_timetable_late_seconds{cluster="c", process="timetable"}', values: "0+0x99 2 0+0x200"}
      - {series: 'quorate_node_ready{cluster="c", process="n1"}', values: "1+0x90 0+0x8 1+0x200"}
      - {series: 'quorate_log_lines_total{cluster="c", process="n1", level="error"}', values: "3+0x300"}
      - {series: 'quorate_node_role{cluster="c", process="n1", role="fenced"}', values: "0+0x300"}
      - {series: 'quorate_node_differing_nodes{cluster="c", process="n1"}', values: "0+0x300"}
      - {series: 'quorate_node_commit_index{cluster="c", process="n1"}', values: "0+100x300"}
      - {series: 'quorate_node_applied_index{cluster="c", process="n1"}', values: "0+100x300"}
      - {series: 'quorate_node_applied_index{cluster="c", process="n2"}', values: "0+100x200"}
      - {series: 'quorate_node_clock_skew_seconds{cluster="c", process="n1"}', values: "-0.024+0x300"}
      - {series: 'quorate_node_leader_changes_total{cluster="c", process="n1"}', values: "1+0x300"}
      - {series: 'quorate_table_used{cluster="c", process="n1", table="positions"}', values: "79+0x300"}
      - {series: 'quorate_table_capacity{cluster="c", process="n1", table="positions"}', values: "100+0x300"}
      - {series: 'quorate_table_used{cluster="c", process="n1", table="trades"}', values: "100+0x300"}
      - {series: 'quorate_table_capacity{cluster="c", process="n1", table="trades"}', values: "100+0x300"}
      - {series: 'quorate_memory_used_bytes{cluster="c", process="n1"}', values: "50+0x300"}
      - {series: 'quorate_memory_limit_bytes{cluster="c", process="n1"}', values: "100+0x300"}
      - {series: 'quorate_disk_free_bytes{cluster="c", process="n1"}', values: "16+0x300"}
      - {series: 'quorate_disk_size_bytes{cluster="c", process="n1"}', values: "100+0x300"}
      - {series: 'quorate_snapshot_timestamp_seconds{cluster="c", process="n1"}', values: "0+0x300"}
    alert_rule_test:
      - {eval_time: 8m, alertname: NobodyAccepts, exp_alerts: []}
      - {eval_time: 8m, alertname: ProcessAway, exp_alerts: []}
      - {eval_time: 8m, alertname: NotReady, exp_alerts: []}
      - {eval_time: 8m, alertname: ErrorsLogged, exp_alerts: []}
      - {eval_time: 8m, alertname: MarketLate, exp_alerts: []}
      - {eval_time: 505s, alertname: MarketLate, exp_alerts: []}
      - {eval_time: 8m, alertname: StateDiffers, exp_alerts: []}
      - {eval_time: 8m, alertname: NodeBehind, exp_alerts: []}
      - {eval_time: 8m, alertname: LeaderChanges, exp_alerts: []}
      - {eval_time: 8m, alertname: DiskFillsUp, exp_alerts: []}
      - {eval_time: 8m, alertname: MemoryFillsUp, exp_alerts: []}
      - {eval_time: 8m, alertname: ClockOff, exp_alerts: []}
      - {eval_time: 8m, alertname: OldSnapshot, exp_alerts: []}
      - eval_time: 9m
        alertname: NobodyAccepts
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations: {summary: No node of c accepts orders., do: oms cluster health}
      - eval_time: 18m
        alertname: ProcessAway
        exp_alerts:
          - exp_labels: {severity: critical, job: quorate, cluster: c, process: n2}
            exp_annotations: {summary: n2 does not respond., do: oms cluster health}

  - interval: 5s
    name: troubles of a node
    input_series:
      - {series: 'quorate_timetable_late_seconds{cluster="c", process="timetable"}', values: "0+5x100"}
      - {series: 'quorate_gateway_ready{cluster="c", process="g1"}', values: "0+0x100"}
      - {series: 'quorate_log_lines_total{cluster="c", process="n2", level="error"}', values: "0+0x30 1+0x70"}
      - {series: 'quorate_node_differing_nodes{cluster="c", process="n1"}', values: "1+0x100"}
      - {series: 'quorate_node_commit_index{cluster="c", process="n1"}', values: "5000+0x100"}
      - {series: 'quorate_node_applied_index{cluster="c", process="n1"}', values: "5000+0x100"}
      - {series: 'quorate_node_applied_index{cluster="c", process="n2"}', values: "3999+0x100"}
      - {series: 'quorate_node_clock_skew_seconds{cluster="c", process="n2"}', values: "-0.026+0x100"}
      - {series: 'quorate_node_leader_changes_total{cluster="c", process="n1"}', values: "1+0x30 5+0x70"}
      - {series: 'quorate_rejects_total{cluster="c", process="n2", reason="CAPACITY"}', values: "0+0x30 2+0x70"}
      - {series: 'quorate_rejects_total{cluster="c", process="n2", reason="HALTED"}', values: "0+9x100"}
      - {series: 'quorate_node_keys_refused_total{cluster="c", process="n1"}', values: "4+0x100"}
      - {series: 'quorate_node_keys_refused_total{cluster="c", process="n2"}', values: "4+0x30 5+0x70"}
      - {series: 'quorate_table_used{cluster="c", process="n2", table="positions"}', values: "80+0x100"}
      - {series: 'quorate_table_capacity{cluster="c", process="n2", table="positions"}', values: "100+0x100"}
      - {series: 'quorate_memory_used_bytes{cluster="c", process="n2"}', values: "51+0x100"}
      - {series: 'quorate_memory_limit_bytes{cluster="c", process="n2"}', values: "100+0x100"}
      - {series: 'quorate_disk_free_bytes{cluster="c", process="n2"}', values: "14+0x100"}
      - {series: 'quorate_disk_size_bytes{cluster="c", process="n2"}', values: "100+0x100"}
      - {series: 'quorate_sync_seconds_bucket{cluster="c", process="n2", le="0.05"}', values: "0+90x100"}
      - {series: 'quorate_sync_seconds_bucket{cluster="c", process="n2", le="0.1"}', values: "0+100x100"}
      - {series: 'quorate_sync_seconds_bucket{cluster="c", process="n2", le="+Inf"}', values: "0+100x100"}
      - {series: 'quorate_gateway_certificate_expiry_timestamp_seconds{process="h1"}', values: "86700+0x100"}
      - {series: 'quorate_gateway_certificate_reload_failed{process="h1"}', values: "1+0x100"}
      - {series: 'quorate_gateway_certificate_reload_failed{process="g1"}', values: "0+0x100"}
    alert_rule_test:
      - eval_time: 5m
        alertname: NotReady
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, process: g1}
            exp_annotations: {summary: g1 is running but not ready., do: "request its /readyz for the reason"}
      - eval_time: 5m
        alertname: ErrorsLogged
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, process: n2, level: error}
            exp_annotations:
              summary: n2 has logged errors.
              do: oms report processes
      - eval_time: 5m
        alertname: MarketLate
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, process: timetable}
            exp_annotations:
              summary: The market of c has missed a scheduled change that was due 5m 0s ago.
              do: oms cluster health
      - eval_time: 5m
        alertname: StateDiffers
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, process: n1}
            exp_annotations:
              summary: n1 and the other nodes have different states.
              do: keep the node's directory, and see docs/trouble.md, Replace a node
      - eval_time: 5m
        alertname: NodeBehind
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, process: n2}
            exp_annotations:
              summary: n2 is 1001 entries behind.
              do: check the node's process log, disk and network
      - eval_time: 5m
        alertname: SlowSyncs
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, process: n2}
            exp_annotations:
              summary: The disk of n2 takes 95ms to sync.
              do: docs/trouble.md, A disk is slow
      - eval_time: 5m
        alertname: LeaderChanges
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: c has changed its leader 4 times in an hour.
              do: read the `role` entries in the nodes' process logs
      - eval_time: 5m
        alertname: MemoryFillsUp
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, process: n2}
            exp_annotations:
              summary: n2 uses 51% of the memory that it can get.
              do: add memory or raise the memory limit (docs/machines.md, Host sizes)
      - eval_time: 5m
        alertname: DiskFillsUp
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, process: n2}
            exp_annotations:
              summary: The disk of n2 has 14% free.
              do: move archived days to another disk (docs/trouble.md, A disk is full)
      - eval_time: 5m
        alertname: TableFillsUp
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, table: positions}
            exp_annotations:
              summary: The table positions of c is 80% full.
              do: raise it with `oms admin capacity` (docs/configuration.md, Raising a capacity)
      - eval_time: 5m
        alertname: NoCapacity
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c}
            exp_annotations:
              summary: "c rejects orders because a capacity limit is reached."
              do: find the full table with `oms admin capacity`, and raise it (docs/configuration.md, Raising a capacity)
      - eval_time: 5m
        alertname: KeysRefused
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, process: n2}
            exp_annotations:
              summary: A program without a valid key has tried to connect to n2.
              do: find the program that uses an old or unknown key (docs/security.md, Keys)
      - eval_time: 5m
        alertname: ClockOff
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, process: n2}
            exp_annotations:
              summary: The clock of n2 is 26ms off.
              do: docs/trouble.md, A clock is wrong
      - eval_time: 5m
        alertname: CertificateEnds
        exp_alerts:
          - exp_labels: {severity: warning, process: h1}
            exp_annotations:
              summary: The TLS certificate of h1 expires in 1d 0h 0m 0s.
              do: replace the certificate files; the gateway loads them without a restart
      - eval_time: 5m
        alertname: CertificateNotLoaded
        exp_alerts:
          - exp_labels: {severity: warning, process: h1}
            exp_annotations:
              summary: h1 cannot load its TLS certificate files.
              do: read the reason in the gateway's log entry `certificate_kept`

  - interval: 1m
    name: a continuous backup that has lost contact
    input_series:
      - {series: 'quorate_backup_lag_seconds{process="backup"}', values: "0 0 60 120 180"}
    alert_rule_test:
      - eval_time: 1m
        alertname: BackupBehind
        exp_alerts: []
      - eval_time: 4m
        alertname: BackupBehind
        exp_alerts:
          - exp_labels: {severity: warning, process: backup}
            exp_annotations:
              summary: The continuous backup is 3m 0s behind.
              do: docs/backup.md, Continuous backup

  - interval: 1m
    name: an export that has lost contact
    input_series:
      - {series: 'quorate_export_lag_seconds{process="export"}', values: "0 0 60 120 180"}
    alert_rule_test:
      - eval_time: 1m
        alertname: ExportBehind
        exp_alerts: []
      - eval_time: 4m
        alertname: ExportBehind
        exp_alerts:
          - exp_labels: {severity: warning, process: export}
            exp_annotations:
              summary: The export to PostgreSQL is 3m 0s behind.
              do: docs/postgresql.md, Monitor the export

  - interval: 1m
    name: one trip that two nodes have counted
    input_series:
      - {series: 'quorate_account_trips_total{cluster="c", process="n1", limit="loss"}', values: "0 0 0 1 1"}
      - {series: 'quorate_account_trips_total{cluster="c", process="n2", limit="loss"}', values: "0 0 0 1 1"}
      - {series: 'quorate_account_trips_total{cluster="c", process="n1", limit="fills"}', values: "0+0x4"}
    alert_rule_test:
      - eval_time: 2m
        alertname: AccountTripped
        exp_alerts: []
      - eval_time: 4m
        alertname: AccountTripped
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, limit: loss}
            exp_annotations:
              summary: An account has reached its daily loss limit and is close-only.
              do: oms admin show risk

  - interval: 5s
    name: a reverted disk, a refused step, a log that is ahead, and a broken link
    input_series:
      - {series: 'quorate_node_role{cluster="c", process="n3", role="fenced"}', values: "1+0x30"}
      - {series: 'quorate_node_entries_lost{cluster="c", process="n3"}', values: "1+0x30"}
      - {series: 'quorate_node_entries_lost{cluster="c", process="n1"}', values: "0+0x30"}
      - {series: 'quorate_node_clock_step_refused_seconds{cluster="c", process="n1"}', values: "0+0x30"}
      - {series: 'quorate_node_clock_step_refused_seconds{cluster="c", process="n2"}', values: "120+0x30"}
      - {series: 'quorate_node_log_ahead_seconds{cluster="c", process="n1"}', values: "30+0x30"}
      - {series: 'quorate_node_log_ahead_seconds{cluster="c", process="n2"}', values: "30+0x30"}
      - {series: 'quorate_node_accepting{cluster="c", process="n1"}', values: "1+0x30"}
      - {series: 'quorate_node_accepting{cluster="c", process="n2"}', values: "0+0x30"}
      - {series: 'quorate_node_unreachable_nodes{cluster="c", process="n1"}', values: "1+0x30"}
      - {series: 'quorate_node_unreachable_nodes{cluster="c", process="n3"}', values: "0+0x30"}
    alert_rule_test:
      - {eval_time: 2m, alertname: StateDiffers, exp_alerts: []}
      - eval_time: 2m
        alertname: EntriesLost
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c, process: n3}
            exp_annotations:
              summary: n3 has lost log entries that it had acknowledged, and is fenced.
              do: docs/trouble.md, A node has lost entries
      - eval_time: 2m
        alertname: ClockStepRefused
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, process: n2}
            exp_annotations:
              summary: The clock on the host of n2 has jumped forward by 2m 0s.
              do: docs/trouble.md, A clock has jumped forward
      - eval_time: 2m
        alertname: LogAhead
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, process: n1}
            exp_annotations:
              summary: The log of c is 30s ahead of the leader's clock.
              do: docs/trouble.md, The log is ahead of the clock
      - eval_time: 2m
        alertname: LinkBroken
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, process: n1}
            exp_annotations:
              summary: n1 has no working replication link to another node.
              do: oms cluster health
