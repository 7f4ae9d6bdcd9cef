apiVersion: v1
kind: Service
metadata:
  name: postgres
  labels: {app: postgres}
spec:
  selector: {app: postgres}
  ports:
    - {name: postgres, port: 5432, targetPort: 5432}
    - {name: metrics, port: 9187, targetPort: 9187}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: postgres
  labels: {app: postgres}
spec:
  replicas: 1
  serviceName: postgres
  selector:
    matchLabels: {app: postgres}
  template:
    metadata:
      labels: {app: postgres}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: postgres
          image: docker.io/local/reference-platform:1
          command: [sh, -ec, '[ -d /data/pg ] || cp -a /home/app/pgdata /data/pg; exec postgres -D /data/pg "$@"', postgres]
          args: [-h, '*', -k, /tmp, --fsync=off, --shared_buffers=16MB, --log_lock_waits=on, --password_encryption=md5, --max_connections=${MAX_CONNECTIONS}]
          env:
            - {name: SITE, value: '${MARKER}-eu1'}
            - {name: PGHOST, value: '/tmp'}
            - {name: PGUSER, value: 'postgres'}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 512Mi}
          ports: [{containerPort: 5432}]
          readinessProbe:
            tcpSocket: {port: 5432}
            timeoutSeconds: 8
          volumeMounts: [{name: data, mountPath: /data}]
        - name: exporter
          image: docker.io/local/reference-platform:1
          command: [prometheus-postgres-exporter, --disable-settings-metrics]
          env:
            - {name: SITE, value: '${MARKER}-eu1'}
            - {name: DATA_SOURCE_NAME, value: 'postgresql://postgres@127.0.0.1/postgres?sslmode=disable'}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 192Mi}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        storageClassName: reference
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
