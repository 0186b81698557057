# A sample Prometheus configuration. List every node, because some problems are reported by only one of them.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [walrus-alerts.yml]

scrape_configs:
  - job_name: walrus
    # These are the ports that the Compose file publishes.
    static_configs:
      - targets: ["127.0.0.1:8180", "127.0.0.1:8181", "127.0.0.1:8182"]
    # If the nodes use tokens, Prometheus needs one with the read right on *.
    # authorization:
    #   credentials_file: /etc/prometheus/walrus.token
