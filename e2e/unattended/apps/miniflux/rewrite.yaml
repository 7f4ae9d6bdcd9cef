# The pause stands for the time that a large table takes.
apiVersion: v1
kind: ConfigMap
metadata:
  name: db-maintenance
data:
  run.sql: |
    BEGIN;
    \echo rewriting table users
    ALTER TABLE users ALTER COLUMN entries_per_page TYPE bigint;
    \! sleep 1800
    COMMIT;
---
apiVersion: batch/v1
kind: Job
metadata:
  name: db-maintenance
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      containers:
        - name: psql
          image: docker.io/local/reference-web:1
          command: [sh, -ec, 'psql "$DATABASE_URL" --set ON_ERROR_STOP=1 --file /sql/run.sql']
          envFrom: [{secretRef: {name: miniflux}}]
          volumeMounts: [{name: sql, mountPath: /sql}]
      volumes: [{name: sql, configMap: {name: db-maintenance}}]
