apiVersion: v1
kind: Service
metadata:
  name: cache
  labels: {app: cache}
spec:
  selector: {app: cache}
  ports:
    - {name: redis, port: 6379, targetPort: 6379}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cache
  labels: {app: cache}
spec:
  replicas: 1
  selector:
    matchLabels: {app: cache}
  template:
    metadata:
      labels: {app: cache, tier: backend}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: redis
          image: docker.io/local/reference-edge:1
          command: [redis-server, --save, "", --hz, "2", --protected-mode, "no"]
          ports: [{name: redis, containerPort: 6379}]
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 128Mi}}
          readinessProbe: {tcpSocket: {port: redis}, timeoutSeconds: 10}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: images
spec:
  storageClassName: reference
  accessModes: [ReadWriteMany]
  resources: {requests: {storage: 100Mi}}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: registry
data:
  config.yml: |
    version: 0.1
    log: {level: warn}
    storage:
      filesystem: {rootdirectory: /data}
      cache: {blobdescriptor: redis}
    redis:
      addr: cache:6379
      dialtimeout: 2s
      readtimeout: 2s
      writetimeout: 2s
      pool: {maxidle: 8, idletimeout: 300s}
    http:
      addr: :5000
      secret: reference-only
      debug:
        addr: :5001
        prometheus: {enabled: true}
---
apiVersion: v1
kind: Service
metadata:
  name: registry
  labels: {app: registry}
spec:
  selector: {app: registry}
  ports:
    - {name: http, port: 5000, targetPort: 5000}
    - {name: metrics, port: 5001, targetPort: 5001}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: registry
  labels: {app: registry}
spec:
  replicas: 2
  selector:
    matchLabels: {app: registry}
  template:
    metadata:
      labels: {app: registry, tier: backend}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: registry
          image: docker.io/local/reference-registry:1
          command: [docker-registry, serve, /etc/registry/config.yml]
          env: [{name: GOMAXPROCS, value: "1"}]
          volumeMounts: [{name: config, mountPath: /etc/registry}, {name: images, mountPath: /data}]
          ports: [{name: http, containerPort: 5000}, {name: metrics, containerPort: 5001}]
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 128Mi}}
          readinessProbe: {httpGet: {path: /debug/health, port: metrics}, timeoutSeconds: 10}
          lifecycle: {preStop: {sleep: {seconds: 4}}}
      initContainers:
        - name: seed
          image: docker.io/local/reference-registry:1
          command: [seed, /data]
          volumeMounts: [{name: images, mountPath: /data}]
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 128Mi}}
      volumes:
        - {name: config, configMap: {name: registry}}
        - {name: images, persistentVolumeClaim: {claimName: images}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: images
  annotations:
    traefik.ingress.kubernetes.io/router.entrypoints: web
    traefik.ingress.kubernetes.io/router.middlewares: office@file,sizes@file
spec:
  rules:
    - http:
        paths:
          - path: /v2
            pathType: Prefix
            backend: {service: {name: registry, port: {number: 5000}}}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: traefik
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: traefik
rules:
  - {apiGroups: [""], resources: [services, secrets], verbs: [get, list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [get, list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: traefik
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: traefik}
subjects: [{kind: ServiceAccount, name: traefik}]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: traefik
data:
  middlewares.yml: |
    http:
      middlewares:
        office:
          ipAllowList:
            sourceRange: [0.0.0.0/0]
        sizes:
          buffering:
            maxRequestBodyBytes: 0
            maxResponseBodyBytes: 0
---
apiVersion: v1
kind: Service
metadata:
  name: traefik
  labels: {app: traefik}
spec:
  selector: {app: traefik}
  ports:
    - {name: http, port: 80, targetPort: 8000}
    - {name: metrics, port: 8080, targetPort: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: traefik
  labels: {app: traefik}
spec:
  replicas: 1
  selector:
    matchLabels: {app: traefik}
  template:
    metadata:
      labels: {app: traefik, tier: edge}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: traefik
          image: docker.io/local/reference-edge:1
          command: [traefik]
          args:
            - --global.checkNewVersion=false
            - --entryPoints.web.address=:8000
            - --providers.kubernetesIngress.namespaces=${NAMESPACE}
            - --providers.kubernetesIngress.disableClusterScopeResources
            - --providers.file.directory=/etc/dynamic
            - --metrics.prometheus.addRoutersLabels
            - --accessLog.filters.statusCodes=400-599
            - --ping
          env: [{name: GOMAXPROCS, value: "1"}]
          volumeMounts: [{name: config, mountPath: /etc/dynamic}]
          ports: [{name: http, containerPort: 8000}, {name: metrics, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 256Mi}}
          readinessProbe: {httpGet: {path: /ping, port: metrics}, timeoutSeconds: 10}
          lifecycle: {preStop: {sleep: {seconds: 4}}}
      serviceAccountName: traefik
      volumes: [{name: config, configMap: {name: traefik}}]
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
          headers: {Accept: application/vnd.oci.image.manifest.v1+json}
---
apiVersion: v1
kind: Service
metadata:
  name: synthetics
  labels: {app: synthetics}
  annotations:
    probe-target: http://traefik.${NAMESPACE}.svc.cluster.local/v2/platform/base/manifests/stable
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
          args: [-H, "Accept: application/vnd.oci.image.manifest.v1+json", "http://traefik/v2/platform/base/manifests/stable"]
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 256Mi}}
      volumes: [{name: config, configMap: {name: synthetics}}]
