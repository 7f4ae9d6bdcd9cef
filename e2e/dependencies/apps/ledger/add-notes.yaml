apiVersion: batch/v1
kind: Job
metadata:
  name: add-notes
  labels: {app: add-notes}
spec:
  backoffLimit: 3
  template:
    metadata:
      labels: {app: add-notes}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      restartPolicy: Never
      containers:
        - name: batch
          image: docker.io/local/reference-platform:1
          command: [python, /app/batch.py]
          args: [--sql, 'CREATE TABLE notes (account int, body text)', --batches=6]
          env:
            - {name: SITE, value: '${MARKER}-eu1'}
            - {name: PGHOST, value: 'postgres.${POSTGRES}.svc.cluster.local'}
            - {name: PGDATABASE, value: '${NAMESPACE}'}
            - {name: PGUSER, value: '${NAMESPACE}'}
            - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: postgres, key: password}}}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 192Mi}
