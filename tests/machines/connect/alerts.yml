# For `promtool test rules`, with one sample a minute. Each check lists all alerts that fire at that time.
rule_files: [etcd-alerts.yml]
tests:
  - name: one member stops, then a second
    interval: 1m
    input_series:
      - {series: 'up{job="etcd-icc-etcd",member="n1"}', values: 1x20}
      - {series: 'etcd_server_has_leader{job="etcd-icc-etcd",member="n1"}', values: 1x20}
      - {series: 'up{job="etcd-icc-etcd",member="n2"}', values: 1x9 0x10}
      - {series: 'etcd_server_has_leader{job="etcd-icc-etcd",member="n2"}', values: 1x9 stale}
      - {series: 'up{job="etcd-icc-etcd",member="n3"}', values: 1x4 0x15}
      - {series: 'etcd_server_has_leader{job="etcd-icc-etcd",member="n3"}', values: 1x4 stale}
    promql_expr_test:
      - expr: &firing 'max by (alertname, member, client) (ALERTS{alertstate="firing", cluster="icc-etcd"})'
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdMemberDown",member="n3"}'}
      - expr: *firing
        eval_time: 11m
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdMemberDown",member="n2"}'}
          - {value: 1, labels: '{alertname="EtcdMemberDown",member="n3"}'}
          - {value: 1, labels: '{alertname="EtcdNoQuorum"}'}

  - name: all members answer, but none has a leader
    interval: 1m
    input_series:
      - {series: 'up{job="etcd-icc-etcd",member="n1"}', values: 1x9}
      - {series: 'etcd_server_has_leader{job="etcd-icc-etcd",member="n1"}', values: 0x9}
      - {series: 'up{job="etcd-icc-etcd",member="n2"}', values: 1x9}
      - {series: 'etcd_server_has_leader{job="etcd-icc-etcd",member="n2"}', values: 0x9}
      - {series: 'up{job="etcd-icc-etcd",member="n3"}', values: 1x9}
      - {series: 'etcd_server_has_leader{job="etcd-icc-etcd",member="n3"}', values: 0x9}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdMemberDown",member="n1"}'}
          - {value: 1, labels: '{alertname="EtcdMemberDown",member="n2"}'}
          - {value: 1, labels: '{alertname="EtcdMemberDown",member="n3"}'}
          - {value: 1, labels: '{alertname="EtcdNoQuorum"}'}

  - name: a rolling restart, and later many elections
    interval: 1m
    input_series:
      - {series: 'quorate_status_timestamp_seconds{cluster="icc-etcd"}', values: 0+60x200}
      - {series: 'etcd_server_leader_changes_seen_total{job="etcd-icc-etcd",member="n1"}', values: 1x15 2 3 1x20 2+1x9}
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples: []
      - expr: *firing
        eval_time: 30m
        exp_samples: []
      - expr: *firing
        eval_time: 47m
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdFrequentElections"}'}

  - name: a fast and a slow disk
    interval: 1m
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd-icc-etcd",member="n1",le="0.064"}', values: 0+600x20}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd-icc-etcd",member="n1",le="+Inf"}', values: 0+600x20}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd-icc-etcd",member="n2",le="0.128"}', values: 0+500x20}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd-icc-etcd",member="n2",le="+Inf"}', values: 0+600x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: []
      - expr: *firing
        eval_time: 12m
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdSlowDisk",member="n2"}'}

  - name: a database grows
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd-icc-etcd",member="n1"}', values: 80x5 81x9}
      - {series: 'etcd_server_quota_backend_bytes{job="etcd-icc-etcd",member="n1"}', values: 100x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []
      - expr: *firing
        eval_time: 11m
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdDatabaseFilling",member="n1"}'}

  - name: certificates reach their last 30 days
    interval: 1m
    input_series:
      - {series: 'quorate_certificate_expiry_timestamp_seconds{cluster="icc-etcd"}', values: 2592100x9}
      - {series: 'quorate_client_certificate_expiry_timestamp_seconds{cluster="icc-etcd",client="patroni"}', values: 2592200x9}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdCertificateExpiring"}'}
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdCertificateExpiring"}'}
          - {value: 1, labels: '{alertname="EtcdClientCertificateExpiring",client="patroni"}'}

  - name: the monitoring host loses its key
    interval: 1m
    input_series:
      - {series: 'quorate_status_timestamp_seconds{cluster="icc-etcd"}', values: 0+60x40}
      - {series: 'quorate_status_known{cluster="icc-etcd"}', values: 1x9 0x30}
      - {series: 'quorate_finding{cluster="icc-etcd",id="key-missing"}', values: _x10 1x30}
    promql_expr_test:
      - expr: *firing
        eval_time: 24m
        exp_samples: []
      - expr: *firing
        eval_time: 25m
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdNeedsAttention"}'}
          - {value: 1, labels: '{alertname="EtcdStatusUnknown"}'}

  - name: the list of clients becomes unreadable
    interval: 1m
    input_series:
      - {series: 'quorate_status_timestamp_seconds{cluster="icc-etcd"}', values: 0+60x200}
      - {series: 'quorate_client_certificates_known{cluster="icc-etcd"}', values: 1x9 0x90}
    promql_expr_test:
      - expr: *firing
        eval_time: 69m
        exp_samples: []
      - expr: *firing
        eval_time: 70m
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdClientCertificatesUnknown"}'}

  - name: one backup fails, and another never starts
    interval: 1m
    input_series:
      - {series: 'quorate_status_timestamp_seconds{cluster="icc-etcd"}', values: 0+60x200}
      - {series: 'quorate_backup_failed{cluster="icc-etcd",member="n1"}', values: 0x4 1x4 0x90}
      - {series: 'quorate_backup_due_timestamp_seconds{cluster="icc-etcd",member="n2"}', values: 600x90}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdBackupFailed",member="n1"}'}
      - expr: *firing
        eval_time: 70m
        exp_samples: []
      - expr: *firing
        eval_time: 71m
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdBackupOverdue",member="n2"}'}

  - name: no node can be asked about backups
    interval: 1m
    input_series:
      - {series: 'quorate_status_timestamp_seconds{cluster="icc-etcd"}', values: 0+60x200}
      - {series: 'quorate_backup_known{cluster="icc-etcd",member="n1"}', values: 0x90}
      - {series: 'quorate_backup_known{cluster="icc-etcd",member="n2"}', values: 1x9 0x90}
    promql_expr_test:
      - expr: *firing
        eval_time: 69m
        exp_samples: []
      - expr: *firing
        eval_time: 70m
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdBackupsUnknown"}'}

  - name: the status job stops, and its file stays
    interval: 1m
    input_series:
      - {series: 'quorate_status_timestamp_seconds{cluster="icc-etcd"}', values: 0x60}
    promql_expr_test:
      - expr: *firing
        eval_time: 29m
        exp_samples: []
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdStatusMissing"}'}

  - name: only another cluster has a status job
    interval: 1m
    input_series:
      - {series: 'quorate_status_timestamp_seconds{cluster="other"}', values: 0+60x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdStatusMissing"}'}
