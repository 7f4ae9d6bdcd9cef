apiVersion: v1
kind: Service
metadata:
  name: gitea
  labels: {app: gitea}
spec:
  selector: {app: gitea}
  ports:
    - {name: http, port: 3000, targetPort: 3000}
    - {name: metrics, port: 9100, targetPort: 3000}
---
apiVersion: v1
kind: Service
metadata:
  name: gitea-proxy
  labels: {app: gitea-proxy}
spec:
  selector: {app: gitea-proxy}
  ports:
    - {name: http, port: 80, targetPort: http}
    - {name: metrics, port: 8404, targetPort: metrics}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: gitea-data
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: reference
  resources:
    requests: {storage: 1Gi}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: gitea
data:
  app.ini: |
    RUN_MODE = prod
    WORK_PATH = /data

    [server]
    HTTP_PORT = 3000
    ROOT_URL = http://gitea-proxy/
    DISABLE_SSH = true
    OFFLINE_MODE = true

    [database]
    DB_TYPE = sqlite3
    PATH = /data/gitea.db
    SQLITE_TIMEOUT = 3000
    DB_RETRIES = 3

    [repository]
    ROOT = /data/repositories

    [security]
    INSTALL_LOCK = true
    INTERNAL_TOKEN_URI = file:/run/gitea/internal-token
    PASSWORD_HASH_ALGO = pbkdf2$100$50

    [oauth2]
    ENABLED = false
    JWT_SECRET_URI = file:/run/gitea/jwt-secret

    [indexer]
    ISSUE_INDEXER_TYPE = db

    [queue]
    TYPE = channel

    [actions]
    ENABLED = false

    [cron.update_checker]
    ENABLED = false

    [metrics]
    ENABLED = true

    [log]
    MODE = console
    LEVEL = Info
---
apiVersion: v1
kind: Secret
metadata:
  name: gitea
stringData:
  internal-token: reference-only
  jwt-secret: reference-only-0000000000000000000000000000
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gitea
  labels: {app: gitea}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: gitea}
  template:
    metadata:
      labels: {app: gitea}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      containers:
        - name: gitea
          image: docker.io/local/reference-gitea:1
          imagePullPolicy: IfNotPresent
          command: [gitea, web, --config, /etc/gitea/app.ini]
          ports:
            - {name: http, containerPort: 3000}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /etc/gitea}
            - {name: secrets, mountPath: /run/gitea}
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 320Mi}
          readinessProbe:
            httpGet: {path: /api/healthz, port: http}
            periodSeconds: 15
            timeoutSeconds: 10
          livenessProbe:
            tcpSocket: {port: http}
            periodSeconds: 60
            timeoutSeconds: 10
            failureThreshold: 10
      initContainers:
        - name: init-data
          image: docker.io/local/reference-gitea:1
          imagePullPolicy: IfNotPresent
          command: [sh, -c, "test -e /data/gitea.db || cp -R /usr/share/gitea-seed/* /data/"]
          volumeMounts:
            - {name: data, mountPath: /data}
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 32Mi}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: gitea-data}
        - name: config
          configMap: {name: gitea}
        - name: secrets
          secret: {secretName: gitea}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: gitea-proxy
data:
  haproxy.cfg: |
    global
      log stdout format raw local0
      maxconn 100
      nbthread 1

    defaults
      mode http
      timeout connect 3s
      timeout client 30s
      timeout server 30s
      retries 0
      option http-server-close

    frontend web
      bind :8080
      log global
      option httplog
      default_backend gitea

    backend gitea
      log global
      server gitea gitea:3000 check inter 15s rise 1

    frontend status
      bind :8404
      monitor-uri /healthz
      http-request use-service prometheus-exporter if { path /metrics }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gitea-proxy
  labels: {app: gitea-proxy}
spec:
  replicas: 1
  selector:
    matchLabels: {app: gitea-proxy}
  template:
    metadata:
      labels: {app: gitea-proxy}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      containers:
        - name: haproxy
          image: docker.io/local/reference-gitea:1
          imagePullPolicy: IfNotPresent
          command: [/usr/sbin/haproxy, -W, -db, -f, /etc/haproxy/haproxy.cfg]
          ports:
            - {name: http, containerPort: 8080}
            - {name: metrics, containerPort: 8404}
          volumeMounts:
            - {name: config, mountPath: /etc/haproxy}
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 64Mi}
          readinessProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 15
            timeoutSeconds: 10
      volumes:
        - name: config
          configMap: {name: gitea-proxy}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: gitea-backup
spec:
  schedule: "17 2 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        metadata:
          labels: {app: gitea-backup}
        spec:
          restartPolicy: Never
          containers:
            - name: sqlite
              image: docker.io/local/reference-gitea:1
              imagePullPolicy: IfNotPresent
              command: [sqlite3, -bail, /data/gitea.db, .timeout 5000, PRAGMA quick_check, .backup /data/gitea-backup.db]
              volumeMounts:
                - {name: data, mountPath: /data}
              resources:
                requests: {cpu: 5m, memory: 16Mi}
                limits: {memory: 64Mi}
          volumes:
            - name: data
              persistentVolumeClaim: {claimName: gitea-data}
