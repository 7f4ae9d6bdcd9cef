# Terminates PostgreSQL sessions that have been idle in a transaction for two minutes. Their transactions roll back,
# so there is no undo. Sessions of superusers, pg_dump and replication are left alone.
#
# Needs PostgreSQL 14 or newer, postgres_exporter, and a role without access to your tables:
#   CREATE ROLE session_reaper LOGIN PASSWORD '...' IN ROLE pg_signal_backend, pg_read_all_stats;
#   kubectl create secret generic end-idle-transactions -n NAMESPACE --from-file=password
# Adapt both targets, the databases, PGHOST and the `service` label. See docs/runbooks.md.
apiVersion: v1
kind: ServiceAccount
metadata: {name: end-idle-transactions}
automountServiceAccountToken: false
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: end-idle-transactions
  annotations:
    incidentcommander.io/offer: |
      runbook: end-idle-transactions
      alerts: [PostgresIdleInTransaction]
      target: StatefulSet/postgres
      parameters:
        DATABASE: {enum: [orders]}
        IDLE_SECONDS: {minimum: 60, maximum: 3600}
spec:
  suspend: true
  schedule: "@yearly" # required, but unused
  jobTemplate:
    spec:
      activeDeadlineSeconds: 120
      template:
        spec:
          restartPolicy: Never
          serviceAccountName: end-idle-transactions
          enableServiceLinks: false
          securityContext: {runAsNonRoot: true, runAsUser: 65534, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: fix
              image: docker.io/library/postgres:15
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 64Mi}}
              env:
                - {name: PGHOST, value: postgres}
                - {name: PGDATABASE, value: postgres}
                - {name: PGUSER, value: session_reaper}
                - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: end-idle-transactions, key: password}}}
                - {name: PGCONNECT_TIMEOUT, value: "20"}
              command:
                - sh
                - -c
                # psql quotes :'name' as an SQL literal. Query text is not logged, because it may contain personal data.
                - |
                  echo "
                    SELECT pid, datname, usename, application_name, state_change AS idle_since,
                           pg_terminate_backend(pid, 5000) AS terminated
                    FROM pg_stat_activity JOIN pg_roles ON pg_roles.oid = usesysid
                    WHERE datname = :'database' AND state LIKE 'idle in transaction%'
                      AND state_change < now() - make_interval(secs => :'seconds')
                      AND backend_type = 'client backend' AND application_name <> 'pg_dump' AND NOT rolsuper;
                  " | psql --no-psqlrc --csv -v ON_ERROR_STOP=1 -v database="$DATABASE" -v seconds="$IDLE_SECONDS"
---
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata: {name: end-idle-transactions}
spec:
  description: Terminate idle-in-transaction sessions, which hold locks and block vacuum.
  defaultTarget: StatefulSet/postgres # for an exporter that is not a sidecar
  match:
    alerts: [PostgresIdleInTransaction]
    promql:
      - name: oldest-idle-transaction
        query: max(pg_stat_activity_max_tx_duration{service="postgres", datname="${alert.labels.datname}", state=~"idle in transaction.*"})
        operator: ">"
        threshold: "120"
  steps:
    - name: terminate
      action: RunJob
      actOn: Target
      parameters: {template: end-idle-transactions, DATABASE: "${alert.labels.datname}", IDLE_SECONDS: "120"}
  # Longer than the threshold, so that a client that immediately leaks another transaction fails verification.
  verification: {settleSeconds: 60, windowSeconds: 180}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: end-idle-transactions}
spec:
  groups:
    - name: end-idle-transactions
      rules:
        - alert: PostgresIdleInTransaction
          expr: max by (namespace, service, datname) (pg_stat_activity_max_tx_duration{service="postgres", state=~"idle in transaction.*"}) > 120
          for: 30s
          labels: {severity: warning}
          annotations:
            summary: A session is idle in a transaction that began over two minutes ago.
