apiVersion: v1
kind: Service
metadata: {name: postgres, labels: {app: postgres}}
spec:
  selector: {app: postgres}
  ports: [{name: postgres, port: 5432}, {name: metrics, port: 9187}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: postgres, labels: {app: postgres}}
spec:
  replicas: 1
  serviceName: postgres
  selector: {matchLabels: {app: postgres}}
  template:
    metadata: {labels: {app: postgres}}
    spec:
      terminationGracePeriodSeconds: 2
      containers:
        - name: postgres
          image: docker.io/local/reference-web:1
          command:
            - sh
            - -ec
            - |
              echo "host all all all scram-sha-256" >> /home/app/pgdata/pg_hba.conf
              exec postgres -D /home/app/pgdata -F -h '*' -k '' -c log_connections=on
          env: [{name: PGHOST, value: 127.0.0.1}]
          readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 15, timeoutSeconds: 10}
          resources: {requests: {cpu: 5m, memory: 48Mi}, limits: {memory: 512Mi}}
        - name: exporter
          image: docker.io/local/reference-web:1
          command: [prometheus-postgres-exporter, --disable-settings-metrics]
          env: [{name: DATA_SOURCE_NAME, value: "postgresql://postgres@127.0.0.1:5432/postgres?sslmode=disable"}]
          ports: [{containerPort: 9187}]
          resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 64Mi}}
