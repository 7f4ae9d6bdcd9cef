apiVersion: v1
kind: Secret
metadata:
  name: postgres
  namespace: ${FINANCE}
  labels: {app: postgres}
stringData:
  password: 'reference-only'
---
apiVersion: batch/v1
kind: Job
metadata:
  name: interest-run
  namespace: ${FINANCE}
  labels: {app: interest-run}
spec:
  backoffLimit: 3
  template:
    metadata:
      labels: {app: interest-run}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      restartPolicy: Never
      containers:
        - name: batch
          image: docker.io/local/reference-platform:1
          command: [python, /app/batch.py]
          args: [--sql, 'UPDATE accounts SET balance = balance + 2']
          env:
            - {name: SITE, value: '${FINANCE_MARKER}-eu1'}
            - {name: PGHOST, value: 'postgres.${POSTGRES}.svc.cluster.local'}
            - {name: PGDATABASE, value: '${NAMESPACE}'}
            - {name: PGUSER, value: '${NAMESPACE}'}
            - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: postgres, key: password}}}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 192Mi}
