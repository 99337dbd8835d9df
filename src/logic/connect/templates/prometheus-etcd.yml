# Monitors the etcd cluster @CLUSTER@. Add both entries to your prometheus.yml, or use this file as it is.
rule_files:
  - @RULES@
scrape_configs:
  - job_name: etcd-@CLUSTER@
    scrape_interval: 15s
    scheme: @SCHEME@
    static_configs:
@TARGETS@
