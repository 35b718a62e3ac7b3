# Configuration for a Prometheus server on the node's host. See docs/how-to/monitor.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [rules.yaml]
scrape_configs:
  - job_name: althing
    static_configs:
      - targets: ["127.0.0.1:7421"]
alerting:
  alertmanagers:
    - static_configs:
        - targets: ["127.0.0.1:9093"]
