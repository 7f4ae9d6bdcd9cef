apiVersion: v1
kind: Secret
metadata:
  name: radicale
  labels: {app: radicale}
stringData: {users: 'office:reference-only'}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: radicale
  labels: {app: radicale}
data:
  config: |
    [server]
    hosts = 0.0.0.0:5232
    max_connections = 0
    timeout = 30
    [auth]
    type = htpasswd
    htpasswd_filename = /etc/accounts/users
    htpasswd_encryption = plain
    delay = 0
    [storage]
    filesystem_folder = /data
    skip_broken_item = False
    [logging]
    level = info
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: calendars
  labels: {app: calendars}
spec:
  storageClassName: reference
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 100Mi}
---
apiVersion: v1
kind: Service
metadata:
  name: radicale
  labels: {app: radicale}
spec:
  selector: {app: radicale}
  ports:
    - {name: http, port: 80, targetPort: 5232}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: radicale
  labels: {app: radicale}
spec:
  replicas: 1
  selector:
    matchLabels: {app: radicale}
  template:
    metadata:
      labels: {app: radicale}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 7
      containers:
        - name: radicale
          image: docker.io/local/reference-services:1
          command: [sh, -c, /app/seed-calendars && exec python -m radicale --config /etc/radicale/config]
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 256Mi}
          ports:
            - {containerPort: 5232}
          readinessProbe:
            tcpSocket: {port: 5232}
            timeoutSeconds: 8
          lifecycle:
            preStop:
              sleep: {seconds: 4}
          volumeMounts:
            - {name: config, mountPath: /etc/radicale}
            - {name: accounts, mountPath: /etc/accounts}
            - {name: data, mountPath: /data}
      volumes:
        - name: config
          configMap: {name: radicale}
        - name: accounts
          secret: {secretName: radicale}
        - name: data
          persistentVolumeClaim: {claimName: calendars}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: haproxy
  labels: {app: haproxy}
data:
  haproxy.cfg: |
    global
      maxconn 200
      nbthread 1
      log stdout format raw local0
    defaults
      mode http
      option http-server-close
      retries 0
      timeout connect 3s
      timeout client 30s
      timeout server 5s
    frontend public
      bind :8000
      log global
      option httplog
      default_backend radicale
    backend radicale
      server service radicale:80
    frontend stats
      bind :8404
      monitor-uri /healthz
      http-request use-service prometheus-exporter if { path /metrics }
---
apiVersion: v1
kind: Service
metadata:
  name: haproxy
  labels: {app: haproxy}
spec:
  selector: {app: haproxy}
  ports:
    - {name: http, port: 80, targetPort: 8000}
    - {name: telemetry, port: 8404, targetPort: 8404}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: haproxy
  labels: {app: haproxy}
spec:
  replicas: 1
  selector:
    matchLabels: {app: haproxy}
  template:
    metadata:
      labels: {app: haproxy}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 7
      containers:
        - name: haproxy
          image: docker.io/local/reference-services:1
          command: [haproxy, -f, /etc/haproxy/haproxy.cfg]
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 256Mi}
          ports:
            - {containerPort: 8000}
          readinessProbe:
            httpGet: {path: /healthz, port: 8404}
            timeoutSeconds: 8
          lifecycle:
            preStop:
              sleep: {seconds: 4}
          volumeMounts:
            - {name: config, mountPath: /etc/haproxy}
      volumes:
        - name: config
          configMap: {name: haproxy}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: traffic
  labels: {app: traffic}
spec:
  replicas: 1
  selector:
    matchLabels: {app: traffic}
  template:
    metadata:
      labels: {app: traffic}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 7
      containers:
        - name: traffic
          image: docker.io/local/reference-services:1
          command: [/app/traffic, haproxy, '56 GET /office/rooms/weekly.ics office:reference-only', '30 GET /office/shifts/weekly.ics
              office:reference-only', '1 GET /office/imported/outlook.ics office:reference-only', '3 PUT /office/rooms/draft-{n}.ics
              office:reference-only', '7 PROPFIND /intern/ intern:expired', '3 GET /board/minutes/ office:reference-only']
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 256Mi}
