apiVersion: batch/v1
kind: Job
metadata:
  name: statement-archive
  labels: {app: statement-archive}
spec:
  backoffLimit: 3
  template:
    metadata:
      labels: {app: statement-archive}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      restartPolicy: Never
      containers:
        - name: batch
          image: docker.io/local/reference-platform:1
          command: [python, /app/batch.py]
          args: ['--url=http://ledger/statements', --parallel=14]
          env:
            - {name: SITE, value: '${MARKER}-eu1'}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 192Mi}
