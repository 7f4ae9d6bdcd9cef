apiVersion: batch/v1
kind: CronJob
metadata:
  name: warehouse-export
  labels: {app: warehouse-export}
spec:
  schedule: 0 3 29 2 *
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        metadata:
          labels: {app: warehouse-export}
        spec:
          enableServiceLinks: false
          automountServiceAccountToken: false
          terminationGracePeriodSeconds: 8
          restartPolicy: Never
          containers:
            - name: batch
              image: docker.io/local/reference-platform:1
              command: [python, /app/batch.py]
              args: [--sql, 'SELECT * FROM accounts', --parallel=24]
              env:
                - {name: SITE, value: '${MARKER}-eu1'}
                - {name: PGHOST, value: 'postgres.${POSTGRES}.svc.cluster.local'}
                - {name: PGDATABASE, value: '${NAMESPACE}'}
                - {name: PGUSER, value: '${NAMESPACE}'}
                - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: postgres, key: password}}}
              resources:
                requests: {cpu: 5m, memory: 24Mi}
                limits: {memory: 192Mi}
