# Scrapes the Docker Compose cluster from inside its network. For another cluster, list each
# server's --admin address. The alerts and the dashboard expect a job name that starts with
# "leasefs", and one job per cluster.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: leasefs
    static_configs:
      - targets: ["master:9801", "cs1:9801", "cs2:9801", "cs3:9801", "cs4:9801"]
