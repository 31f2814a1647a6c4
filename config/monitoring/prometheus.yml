# A Prometheus configuration that monitors a venue; see docs/monitoring.md. Copy DIR/metrics.json
# into this directory as quorate.json. For several hosts, copy the file of each host as
# quorate-host1.json, quorate-host2.json and so on, and that of the operator's directory as
# quorate-operator.json. Prometheus must then run on another host than the operator's.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - quorate.rules.yml

scrape_configs:
  - job_name: quorate
    file_sd_configs:
      - files: [quorate*.json]
