# Alert rules for a venue, which docs/monitoring.md describes. They use the labels job, cluster and
# process, which prometheus.yml and `oms up` provide.
groups:
  - name: quorate
    rules:
      - alert: NobodyAccepts
        expr: count by (cluster) (up{job="quorate"}) unless on (cluster) quorate_node_accepting == 1
        for: 5s
        labels: {severity: critical}
        annotations:
          summary: No node of {{ $labels.cluster }} accepts orders.
          do: oms cluster health

      - alert: ProcessAway
        expr: up{job="quorate"} == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.process }} does not respond."
          do: oms cluster health

      # Every process of Quorate exports this counter.
      - alert: MetricsMissing
        expr: up{job="quorate"} == 1 unless quorate_log_lines_dropped_total
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} responds without the metrics of {{ $labels.process }}."
          do: another program has the port; choose a free one (docs/monitoring.md, Liveness and readiness probes)

      - alert: NoTargets
        expr: absent(up{job="quorate"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Prometheus scrapes no process of Quorate.
          do: docs/monitoring.md, Set up Prometheus

      # A process that systemd restarts is back before ProcessAway fires.
      - alert: ProcessRestarted
        expr: changes(process_start_time_seconds{job="quorate"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.process }} has restarted in the last 15 minutes."
          do: unless the restart was planned, read the cause in the process's log

      - alert: NotReady
        expr: quorate_node_ready == 0 or quorate_gateway_ready == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.process }} is running but not ready."
          do: request its /readyz for the reason

      - alert: ErrorsLogged
        expr: increase(quorate_log_lines_total{level="error"}[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.process }} has logged errors."
          do: oms report processes

      # This alert needs a trading schedule. Without one, alert on quorate_instruments.
      - alert: MarketLate
        expr: quorate_timetable_late_seconds > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: The market of {{ $labels.cluster }} has missed a scheduled change that was due {{ $value | humanizeDuration }} ago.
          do: oms cluster health

      # A timetable process that hangs or is gone cannot report its lateness, so this rule uses the
      # last time that it announced. `and up` leaves out the targets that have been removed.
      - alert: ScheduleMissed
        expr: |
          time() - (last_over_time(quorate_timetable_next_change_timestamp_seconds[4d]) > 0) > 0
            and up{job="quorate"}
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: A scheduled change of {{ $labels.cluster }} was due {{ $value | humanizeDuration }} ago, and timetable has not confirmed it.
          do: start timetable, or change the phase yourself with `oms admin phase`

      - alert: StateDiffers
        expr: |
          (quorate_node_role{role="fenced"} == 1 unless ignoring (role) quorate_node_entries_lost == 1)
            or quorate_node_differing_nodes > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.process }} and the other nodes have different states."
          do: keep the node's directory, and see docs/trouble.md, Replace a node

      - alert: EntriesLost
        expr: quorate_node_entries_lost == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.process }} has lost log entries that it had acknowledged, and is fenced."
          do: docs/trouble.md, A node has lost entries

      - alert: ClockStepRefused
        expr: quorate_node_clock_step_refused_seconds > 0
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: The clock on the host of {{ $labels.process }} has jumped forward by {{ $value | humanizeDuration }}.
          do: docs/trouble.md, A clock has jumped forward

      - alert: LogAhead
        expr: quorate_node_log_ahead_seconds > 1 and quorate_node_accepting == 1
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: The log of {{ $labels.cluster }} is {{ $value | humanizeDuration }} ahead of the leader's clock.
          do: docs/trouble.md, The log is ahead of the clock

      - alert: LinkBroken
        expr: quorate_node_unreachable_nodes > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.process }} has no working replication link to another node."
          do: oms cluster health

      - alert: NodeBehind
        expr: |
          max by (cluster) (quorate_node_commit_index)
            - on (cluster) group_right () quorate_node_applied_index > 1000
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.process }} is {{ $value }} entries behind."
          do: check the node's process log, disk and network

      - alert: SlowSyncs
        expr: histogram_quantile(0.99, rate(quorate_sync_seconds_bucket[5m])) > 0.05
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.process }} takes {{ $value | humanizeDuration }} to sync.
          do: docs/trouble.md, A disk is slow

      - alert: LeaderChanges
        expr: max by (cluster) (increase(quorate_node_leader_changes_total[1h])) > 3
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.cluster }} has changed its leader {{ printf "%.0f" $value }} times in an hour.'
          do: read the `role` entries in the nodes' process logs

      - alert: DiskFillsUp
        expr: quorate_disk_free_bytes / quorate_disk_size_bytes < 0.15
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.process }} has {{ $value | humanizePercentage }} free.
          do: move archived days to another disk (docs/trouble.md, A disk is full)

      - alert: MemoryFillsUp
        expr: quorate_memory_used_bytes / quorate_memory_limit_bytes > 0.5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.process }} uses {{ $value | humanizePercentage }} of the memory that it can get.'
          do: add memory or raise the memory limit (docs/machines.md, Host sizes)

      - alert: TableFillsUp
        expr: >-
          max by (cluster, table)
          (quorate_table_used{table!="trades"} / (quorate_table_capacity > 0)) >= 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The table {{ $labels.table }} of {{ $labels.cluster }} is {{ $value | humanizePercentage }} full.
          do: raise it with `oms admin capacity` (docs/configuration.md, Raising a capacity)

      - alert: TableFull
        expr: max by (cluster, table) (quorate_table_rejecting) == 1
        labels: {severity: critical}
        annotations:
          summary: The table {{ $labels.table }} of {{ $labels.cluster }} is full, and orders are being rejected.
          do: raise it with `oms admin capacity` (docs/configuration.md, Raising a capacity)

      - alert: NoCapacity
        expr: max by (cluster) (increase(quorate_rejects_total{reason="CAPACITY"}[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.cluster }} rejects orders because a capacity limit is reached.'
          do: find the full table with `oms admin capacity`, and raise it (docs/configuration.md, Raising a capacity)

      - alert: AccountTripped
        expr: max by (cluster, limit) (increase(quorate_account_trips_total[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: An account has reached its daily {{ $labels.limit }} limit and is close-only.
          do: oms admin show risk

      - alert: KeysRefused
        expr: increase(quorate_node_keys_refused_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: A program without a valid key has tried to connect to {{ $labels.process }}.
          do: find the program that uses an old or unknown key (docs/security.md, Keys)

      - alert: ClockOff
        expr: abs(quorate_node_clock_skew_seconds) > 0.025
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: The clock of {{ $labels.process }} is {{ $value | humanizeDuration }} off.
          do: docs/trouble.md, A clock is wrong

      # An idle venue needs no new snapshot (docs/operating.md, Create and verify a snapshot).
      - alert: OldSnapshot
        expr: |
          time() - quorate_snapshot_timestamp_seconds > 86400
            and delta(quorate_node_applied_index[1d]) > 100000 + quorate_snapshot_bytes / 128
        labels: {severity: warning}
        annotations:
          summary: The last snapshot of {{ $labels.process }} is {{ $value | humanizeDuration }} old.
          do: oms snapshot create

      - alert: CertificateEnds
        expr: quorate_gateway_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: The TLS certificate of {{ $labels.process }} expires in {{ $value | humanizeDuration }}.
          do: replace the certificate files; the gateway loads them without a restart

      - alert: CertificateNotLoaded
        expr: quorate_gateway_certificate_reload_failed == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.process }} cannot load its TLS certificate files."
          do: read the reason in the gateway's log entry `certificate_kept`

      # Add the address of `oms backup --follow` to the targets yourself.
      - alert: BackupBehind
        expr: quorate_backup_lag_seconds > 10
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The continuous backup is {{ $value | humanizeDuration }} behind.
          do: docs/backup.md, Continuous backup

      # Add the address of `oms report export --follow` to the targets yourself.
      - alert: ExportBehind
        expr: quorate_export_lag_seconds > 10
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The export to PostgreSQL is {{ $value | humanizeDuration }} behind.
          do: docs/postgresql.md, Monitor the export
