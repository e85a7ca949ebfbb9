# For the three nodes of cluster.toml: prometheus --config.file=deploy/prometheus/prometheus.yml
#
# Where Prometheus runs on another machine, give each node a `node.listen.ops`, and name those
# addresses here: the API's port shows the stock of sales only to its own machine.
global:
  scrape_interval: 5s
  evaluation_interval: 5s
  external_labels:
    # The address of the shop, without a final slash. Each alert links to a page of the manual there.
    shop_url: http://127.0.0.1:8081

rule_files: [alerts.yml]

scrape_configs:
  - job_name: firstcome
    static_configs:
      - targets: ["127.0.0.1:8081", "127.0.0.1:8082", "127.0.0.1:8083"]
