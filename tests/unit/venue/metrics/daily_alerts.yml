# For `promtool test rules`. These cases span a day, so the rules are evaluated less often.
rule_files: [../../../../config/monitoring/quorate.rules.yml]
evaluation_interval: 1m

tests:
  - interval: 10m
    name: a snapshot of yesterday while there is trading
    input_series:
      - {series: 'quorate_snapshot_timestamp_seconds{cluster="c", process="n1"}', values: "0+0x200"}
      - {series: 'quorate_node_applied_index{cluster="c", process="n1"}', values: "0+1000x200"}
      - {series: 'quorate_snapshot_timestamp_seconds{cluster="c", process="n2"}', values: "0+0x200"}
      - {series: 'quorate_node_applied_index{cluster="c", process="n2"}', values: "0+1x200"}
      - {series: 'quorate_snapshot_bytes{cluster="c", process="n1"}', values: "1000000+0x200"}
      - {series: 'quorate_snapshot_bytes{cluster="c", process="n2"}', values: "1000000+0x200"}
      # The state of n3 is so large that no snapshot is due yet.
      - {series: 'quorate_snapshot_timestamp_seconds{cluster="c", process="n3"}', values: "0+0x200"}
      - {series: 'quorate_node_applied_index{cluster="c", process="n3"}', values: "0+1000x200"}
      - {series: 'quorate_snapshot_bytes{cluster="c", process="n3"}', values: "150000000+0x200"}
    alert_rule_test:
      - eval_time: 25h
        alertname: OldSnapshot
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, process: n1}
            exp_annotations:
              summary: The last snapshot of n1 is 1d 1h 0m 0s old.
              do: oms snapshot create
