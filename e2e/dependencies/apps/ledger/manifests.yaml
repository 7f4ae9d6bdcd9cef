apiVersion: v1
kind: Secret
metadata:
  name: postgres
  labels: {app: postgres}
stringData:
  password: 'reference-only'
---
apiVersion: v1
kind: Service
metadata:
  name: ledger
  labels: {app: ledger}
spec:
  selector: {app: ledger}
  ports:
    - {name: http, port: 80, targetPort: 8000}
    - {name: metrics, port: 9100, targetPort: 9100}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: ledger
  labels: {app: ledger}
spec:
  replicas: 1
  selector:
    matchLabels: {app: ledger}
  template:
    metadata:
      labels: {app: ledger}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: ledger
          image: docker.io/local/reference-platform:1
          command: [python, /app/ledger.py]
          env:
            - {name: SITE, value: '${MARKER}-eu1'}
            - {name: PGHOST, value: 'postgres.${POSTGRES}.svc.cluster.local'}
            - {name: PGDATABASE, value: '${NAMESPACE}'}
            - {name: PGUSER, value: '${NAMESPACE}'}
            - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: postgres, key: password}}}
            - {name: DB_CONN_MAX_AGE, value: '${CONN_MAX_AGE}'}
            - {name: DB_STATEMENT_TIMEOUT_MS, value: '1500'}
            - {name: WEB_THREADS, value: '8'}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 192Mi}
          ports: [{containerPort: 8000}]
          readinessProbe:
            tcpSocket: {port: 8000}
            timeoutSeconds: 8
          lifecycle:
            preStop:
              sleep: {seconds: 3}
