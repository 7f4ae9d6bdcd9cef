apiVersion: v1
kind: Service
metadata:
  name: redis
  labels: {app: redis}
spec:
  selector: {app: redis}
  ports:
    - {name: redis, port: 6379, targetPort: 6379}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis
  labels: {app: redis}
spec:
  replicas: 1
  serviceName: redis
  selector:
    matchLabels: {app: redis}
  template:
    metadata:
      labels: {app: redis}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 7
      containers:
        - name: redis
          image: docker.io/local/reference-services:1
          command: [redis-server, --dir, /tmp, --hz, '2', --protected-mode, 'no', --save, '60', '1']
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 256Mi}
          ports:
            - {containerPort: 6379}
          readinessProbe:
            tcpSocket: {port: 6379}
            timeoutSeconds: 8
          lifecycle:
            preStop:
              sleep: {seconds: 4}
---
apiVersion: v1
kind: Service
metadata:
  name: pricing
  labels: {app: pricing}
spec:
  selector: {app: pricing}
  ports:
    - {name: http, port: 80, targetPort: 8000}
    - {name: telemetry, port: 9100, targetPort: 8000}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: pricing
  labels: {app: pricing}
spec:
  replicas: 1
  selector:
    matchLabels: {app: pricing}
  template:
    metadata:
      labels: {app: pricing}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 7
      shareProcessNamespace: true
      containers:
        - name: pricing
          image: docker.io/local/reference-services:1
          command: [node, seats.js, pricing]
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
---
apiVersion: v1
kind: Service
metadata:
  name: seats
  labels: {app: seats}
spec:
  selector: {app: seats}
  ports:
    - {name: http, port: 80, targetPort: 8000}
    - {name: telemetry, port: 9100, targetPort: 8000}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: seats
  labels: {app: seats}
spec:
  replicas: 2
  selector:
    matchLabels: {app: seats}
  template:
    metadata:
      labels: {app: seats}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 7
      containers:
        - name: seats
          image: docker.io/local/reference-services:1
          command: [node, seats.js, seats]
          env:
            - {name: REDIS_URL, value: 'redis://redis:6379'}
            - {name: PRICING_URL, value: 'http://pricing'}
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
      default_backend seats
    backend seats
      server service seats:80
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
          command: [/app/traffic, haproxy, '46 GET /shows/{n}', 43 POST /holds, '3 GET /wallet/{n}', 8 GET /account]
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 256Mi}
