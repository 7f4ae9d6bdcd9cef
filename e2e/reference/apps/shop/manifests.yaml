apiVersion: v1
kind: Secret
metadata:
  name: redis
stringData: {password: reference-only}
---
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
  selector:
    matchLabels: {app: redis}
  template:
    metadata:
      labels: {app: redis, tier: backend}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: redis
          image: docker.io/local/reference-edge:1
          command: [redis-server, --dir, /data, --appendonly, "yes", --hz, "2", --requirepass, $(REDISCLI_AUTH)]
          env:
            - name: REDISCLI_AUTH
              valueFrom: {secretKeyRef: {name: redis, key: password}}
          volumeMounts: [{name: data, mountPath: /data}]
          lifecycle:
            postStart:
              exec:
                command:
                  - sh
                  - -c
                  - |
                    [ ! -e /data/seeded ] || exit 0
                    until redis-cli -e SET products '[{"name": "Kettle", "price": 24}, {"name": "Teapot", "price": 18}]'; do sleep 1; done
                    touch /data/seeded
          ports: [{name: redis, containerPort: 6379}]
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 128Mi}}
          readinessProbe: {tcpSocket: {port: redis}, timeoutSeconds: 10}
  serviceName: redis
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        storageClassName: reference
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 100Mi}}
---
apiVersion: v1
kind: Secret
metadata:
  name: catalog
stringData: {password: reference-only}
---
apiVersion: v1
kind: Service
metadata:
  name: catalog
  labels: {app: catalog}
spec:
  selector: {app: catalog}
  ports:
    - {name: http, port: 7379, targetPort: 7379}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: catalog
  labels: {app: catalog}
spec:
  replicas: 1
  selector:
    matchLabels: {app: catalog}
  template:
    metadata:
      labels: {app: catalog, tier: backend}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: webdis
          image: docker.io/local/reference-shop:1
          command: [/app/start-catalog]
          env:
            - name: REDIS_PASSWORD
              valueFrom: {secretKeyRef: {name: catalog, key: password}}
            - {name: REDIS_HOST, value: redis}
          ports: [{name: http, containerPort: 7379}]
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 128Mi}}
          readinessProbe: {tcpSocket: {port: http}, timeoutSeconds: 10}
          lifecycle: {preStop: {sleep: {seconds: 4}}}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: storefront-settings
data:
  collection: products
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: storefront
data:
  site.caddy: |
    header Cache-Control "max-age=30"
    @maintenance vars {env.MAINTENANCE_MODE} on
    error @maintenance 503
---
apiVersion: v1
kind: Service
metadata:
  name: storefront
  labels: {app: storefront}
spec:
  selector: {app: storefront}
  ports:
    - {name: http, port: 80, targetPort: 8080}
    - {name: metrics, port: 9180, targetPort: metrics}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: storefront
  labels: {app: storefront}
spec:
  replicas: 3
  selector:
    matchLabels: {app: storefront}
  template:
    metadata:
      labels: {app: storefront, tier: backend}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: caddy
          image: docker.io/local/reference-shop:1
          command: [caddy, run, --config, /app/Caddyfile]
          env:
            - {name: HOME, value: /tmp}
            - {name: GOMAXPROCS, value: "1"}
            - {name: MAINTENANCE_MODE, value: "off"}
            - {name: CATALOG_CONNECT_TIMEOUT, value: 3s}
            - name: CATALOG_COLLECTION
              valueFrom: {configMapKeyRef: {name: storefront-settings, key: collection}}
          volumeMounts: [{name: config, mountPath: /etc/storefront}]
          ports: [{name: http, containerPort: 8080}, {name: metrics, containerPort: 9180}]
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 128Mi}}
          readinessProbe: {httpGet: {path: /healthz, port: metrics}, timeoutSeconds: 10}
          lifecycle: {preStop: {sleep: {seconds: 4}}}
      volumes: [{name: config, configMap: {name: storefront}}]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: haproxy
data:
  haproxy.cfg: |
    global
      maxconn 200
      nbthread 1
      log stdout format raw local0
    defaults
      mode http
      log global
      option httplog
      option dontlog-normal
      option dontlognull
      option http-server-close
      retries 0
      timeout connect 3s
      timeout client 30s
      timeout server 10s
    frontend public
      bind :8000
      default_backend storefront
    backend storefront
      server service storefront:80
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
    - {name: metrics, port: 8404, targetPort: 8404}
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
      labels: {app: haproxy, tier: edge}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: haproxy
          image: docker.io/local/reference-edge:1
          command: [haproxy, -W, -f, /etc/haproxy/haproxy.cfg]
          volumeMounts: [{name: config, mountPath: /etc/haproxy}]
          ports: [{name: http, containerPort: 8000}, {name: metrics, containerPort: 8404}]
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 128Mi}}
          readinessProbe: {httpGet: {path: /healthz, port: metrics}, timeoutSeconds: 10}
          lifecycle: {preStop: {sleep: {seconds: 4}}}
      volumes: [{name: config, configMap: {name: haproxy}}]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: synthetics
data:
  blackbox.yml: |
    modules:
      http_2xx:
        prober: http
        timeout: 8s
        http:
          preferred_ip_protocol: ip4
          headers: {Accept: text/html}
---
apiVersion: v1
kind: Service
metadata:
  name: synthetics
  labels: {app: synthetics}
  annotations:
    probe-target: http://haproxy.${NAMESPACE}.svc.cluster.local/
spec:
  selector: {app: synthetics}
  ports:
    - {name: probe, port: 9115, targetPort: 9115}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: synthetics
  labels: {app: synthetics}
spec:
  replicas: 1
  selector:
    matchLabels: {app: synthetics}
  template:
    metadata:
      labels: {app: synthetics, tier: monitoring}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: blackbox
          image: docker.io/local/reference-edge:1
          command: [prometheus-blackbox-exporter, --config.file=/etc/blackbox/blackbox.yml]
          volumeMounts: [{name: config, mountPath: /etc/blackbox}]
          ports: [{name: probe, containerPort: 9115}]
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 128Mi}}
        - name: load
          image: docker.io/local/reference-edge:1
          command: [hey, -z=24h, -c=6, -q=0.4, -t=10]
          args: [-H, "Accept: text/html", "http://haproxy/"]
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 256Mi}}
      volumes: [{name: config, configMap: {name: synthetics}}]
