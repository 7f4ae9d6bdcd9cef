apiVersion: v1
kind: Secret
metadata:
  name: orders
  labels: {app: orders}
stringData: {password: reference-only}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: orders
  labels: {app: orders}
data:
  flags.json: |
    {"loyalty_points": false, "banner": "spring"}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: nginx
  labels: {app: nginx}
data:
  nginx.conf: |
    daemon off;
    pid /tmp/nginx.pid;
    error_log stderr warn;
    events {}
    http {
      access_log /dev/stdout;
      client_body_temp_path /tmp/client_body;
      proxy_temp_path /tmp/proxy;
      fastcgi_temp_path /tmp/fastcgi;
      uwsgi_temp_path /tmp/uwsgi;
      scgi_temp_path /tmp/scgi;
      server {
        listen 8000;
        keepalive_timeout 65;
        location /static/ { root /var/www; }
        location /admin { deny all; }
        location / { proxy_pass http://orders; proxy_read_timeout 8s; }
      }
    }
---
apiVersion: v1
kind: Service
metadata:
  name: postgres
  labels: {app: postgres}
spec:
  selector: {app: postgres}
  ports:
    - {name: postgres, port: 5432, targetPort: 5432}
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
      terminationGracePeriodSeconds: 7
      containers:
        - name: postgres
          image: docker.io/local/reference-services:1
          command: [postgres, -D, /home/app/pgdata, -h, '*', -k, /tmp, --fsync=off, --shared_buffers=16MB, --log_lock_waits=on]
          env:
            - {name: PGHOST, value: /tmp}
            - {name: PGUSER, value: postgres}
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 256Mi}
          ports:
            - {containerPort: 5432}
          readinessProbe:
            tcpSocket: {port: 5432}
            timeoutSeconds: 8
          lifecycle:
            preStop:
              sleep: {seconds: 4}
---
apiVersion: v1
kind: Service
metadata:
  name: orders
  labels: {app: orders}
spec:
  selector: {app: orders}
  ports:
    - {name: http, port: 80, targetPort: 8000}
    - {name: telemetry, port: 9100, targetPort: 9100}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: orders
  labels: {app: orders}
spec:
  replicas: 2
  selector:
    matchLabels: {app: orders}
  template:
    metadata:
      labels: {app: orders}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 7
      containers:
        - name: orders
          image: docker.io/local/reference-services:1
          command: [/app/orders]
          env:
            - {name: DATABASE_URL, value: 'postgresql://orders@postgres:5432/postgres'}
            - name: PGPASSWORD
              valueFrom:
                secretKeyRef: {name: orders, key: password}
            - {name: PGOPTIONS, value: -c statement_timeout=2500}
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 256Mi}
          ports:
            - {containerPort: 8000}
          readinessProbe:
            httpGet: {path: /healthz, port: 8000}
            timeoutSeconds: 8
          lifecycle:
            preStop:
              sleep: {seconds: 4}
          volumeMounts:
            - {name: config, mountPath: /etc/orders}
      volumes:
        - name: config
          configMap: {name: orders}
---
apiVersion: v1
kind: Service
metadata:
  name: nginx
  labels: {app: nginx}
spec:
  selector: {app: nginx}
  ports:
    - {name: http, port: 80, targetPort: 8000}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: nginx
  labels: {app: nginx}
spec:
  replicas: 1
  selector:
    matchLabels: {app: nginx}
  template:
    metadata:
      labels: {app: nginx}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 7
      containers:
        - name: nginx
          image: docker.io/local/reference-services:1
          command: [nginx, -e, stderr, -c, /etc/nginx/nginx.conf]
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 256Mi}
          ports:
            - {containerPort: 8000}
          readinessProbe:
            tcpSocket: {port: 8000}
            timeoutSeconds: 8
          lifecycle:
            preStop:
              sleep: {seconds: 4}
          volumeMounts:
            - {name: config, mountPath: /etc/nginx}
      volumes:
        - name: config
          configMap: {name: nginx}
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
          command: [/app/traffic, nginx, 32 GET /products, '26 GET /orders/{n}', 26 POST /orders, 6 POST /newsletter,
            '2 GET /invoices/{n}', '6 GET /static/logo-{n}.png', 2 GET /admin]
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 256Mi}
