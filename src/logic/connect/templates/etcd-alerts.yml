# Alerts for the etcd cluster @CLUSTER@.
groups:
  - name: etcd-@CLUSTER@
    rules:
      - alert: EtcdNoQuorum
        expr: >-
          (count(etcd_server_has_leader{job="etcd-@CLUSTER@"} == 1) or vector(0))
          <= count(up{job="etcd-@CLUSTER@"}) / 2
        for: 1m
        labels: {severity: critical, cluster: "@CLUSTER@"}
        annotations:
          summary: "No majority of @CLUSTER@ answers and has a leader."
          description: "Writes fail, unless only Prometheus is cut off. Run: quorate status @CLUSTER@"

      - alert: EtcdMemberDown
        expr: up{job="etcd-@CLUSTER@"} == 0 or etcd_server_has_leader{job="etcd-@CLUSTER@"} == 0
        for: 1m
        labels: {severity: warning, cluster: "@CLUSTER@"}
        annotations:
          summary: "{{ $labels.member }} is down, or has no leader."
          description: "To find the cause: quorate check @CLUSTER@"

      - alert: EtcdFrequentElections
        expr: max(increase(etcd_server_leader_changes_seen_total{job="etcd-@CLUSTER@"}[15m])) > 4
        for: 1m
        labels: {severity: warning, cluster: "@CLUSTER@"}
        annotations:
          summary: "@CLUSTER@ has changed its leader more than four times in 15 minutes."
          description: "Writes pause in each election. To check disks and network: quorate check @CLUSTER@"

      - alert: EtcdSlowDisk
        expr: >-
          histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd-@CLUSTER@"}[5m]))
          > 0.1
        for: 10m
        labels: {severity: warning, cluster: "@CLUSTER@"}
        annotations:
          summary: "On {{ $labels.member }}, one in 100 writes to the log takes over 100 ms."
          description: "A slow disk delays writes and causes elections. Give etcd a disk of its own."

      - alert: EtcdDatabaseFilling
        expr: >-
          etcd_mvcc_db_total_size_in_bytes{job="etcd-@CLUSTER@"}
          / etcd_server_quota_backend_bytes{job="etcd-@CLUSTER@"} > 0.8
        for: 5m
        labels: {severity: warning, cluster: "@CLUSTER@"}
        annotations:
          summary: "The database of {{ $labels.member }} uses over 80% of its quota."
          description: "Writes stop at 100%. To free space: quorate defrag @CLUSTER@ --compact"

  # These read the output of `quorate status --prometheus`.
  - name: quorate-@CLUSTER@
    rules:
      - alert: EtcdCertificateExpiring
        expr: quorate_certificate_expiry_timestamp_seconds{cluster="@CLUSTER@"} - time() < 30 * 86400
        labels: {severity: warning, cluster: "@CLUSTER@"}
        annotations:
          summary: "A member's certificate of @CLUSTER@ expires within 30 days."
          description: "Run `quorate certs renew @CLUSTER@`, then: quorate up @CLUSTER@"

      - alert: EtcdClientCertificateExpiring
        expr: quorate_client_certificate_expiry_timestamp_seconds{cluster="@CLUSTER@"} - time() < 30 * 86400
        labels: {severity: warning, cluster: "@CLUSTER@"}
        annotations:
          summary: "The certificate of {{ $labels.client }} expires within 30 days."
          description: "For the command that renews it: quorate status @CLUSTER@"

      - alert: EtcdClientCertificatesUnknown
        expr: quorate_client_certificates_known{cluster="@CLUSTER@"} == 0
        for: 1h
        labels: {severity: warning, cluster: "@CLUSTER@"}
        annotations:
          summary: "quorate cannot read when the client certificates of @CLUSTER@ expire."
          description: "For the reason: quorate status @CLUSTER@"

      - alert: EtcdBackupFailed
        expr: quorate_backup_failed{cluster="@CLUSTER@"} == 1
        labels: {severity: warning, cluster: "@CLUSTER@"}
        annotations:
          summary: "The scheduled backup on {{ $labels.member }} has failed."
          description: "For the reason: quorate status @CLUSTER@"

      - alert: EtcdBackupOverdue
        expr: time() - quorate_backup_due_timestamp_seconds{cluster="@CLUSTER@"} > 3600
        labels: {severity: warning, cluster: "@CLUSTER@"}
        annotations:
          summary: "The scheduled backup on {{ $labels.member }} is over an hour late."
          description: "To check its timer: quorate check @CLUSTER@"

      - alert: EtcdBackupsUnknown
        expr: max(quorate_backup_known{cluster="@CLUSTER@"}) == 0
        for: 1h
        labels: {severity: warning, cluster: "@CLUSTER@"}
        annotations:
          summary: "quorate cannot ask any node of @CLUSTER@ about its backups."
          description: "The job that runs `quorate status` needs an SSH login without a prompt."

      - alert: EtcdNeedsAttention
        expr: quorate_finding{cluster="@CLUSTER@"} == 1
        for: 15m
        labels: {severity: warning, cluster: "@CLUSTER@"}
        annotations:
          summary: "quorate has found a problem with @CLUSTER@: {{ $labels.id }}."
          description: "For the remedy: quorate status @CLUSTER@"
      - alert: EtcdStatusUnknown
        expr: quorate_status_known{cluster="@CLUSTER@"} == 0
        for: 15m
        labels: {severity: warning, cluster: "@CLUSTER@"}
        annotations:
          summary: "quorate cannot ask the members of @CLUSTER@, so their certificates are not watched."
          description: "For the reason, on the machine that writes these metrics: quorate status @CLUSTER@"
      - alert: EtcdStatusMissing
        expr: absent(time() - quorate_status_timestamp_seconds{cluster="@CLUSTER@"} < 900)
        for: 15m
        labels: {severity: warning, cluster: "@CLUSTER@"}
        annotations:
          summary: "quorate has not reported on @CLUSTER@ lately."
          description: "Alerts on backups and certificates need this every five minutes: quorate status @CLUSTER@ --prometheus. If that runs, and its metrics have the label exported_cluster, set honor_labels: true in node_exporter's job."
