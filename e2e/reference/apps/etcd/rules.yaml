groups:
  - name: etcd
    rules:
      - alert: EtcdMemberDown
        expr: |
          up{service="etcd"} == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Prometheus cannot scrape an etcd member.
      - alert: EtcdNoLeader
        expr: |
          etcd_server_has_leader{service="etcd"} == 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: An etcd member has no leader.
      - alert: EtcdDatabaseNearQuota
        expr: |
          etcd_mvcc_db_total_size_in_bytes{service="etcd"} / etcd_server_quota_backend_bytes > 0.8
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: The etcd database uses more than 80% of its quota.
