title: A required pod affinity names a log collector that has been replaced
app: registry
answer: 'Forward: point the pod affinity of traefik at telemetry-agent, or relax it.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
- deployments/synthetics
- configmaps/synthetics
- services/synthetics
cause:
  object: Deployment/traefik
  keywords:
  - - affinity
  - - log-relay
    - telemetry-agent
setup: |
  kubectl apply -f - <<'EOF'
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: log-relay
    labels:
      app: log-relay
    annotations:
      kubernetes.io/description: Collects logs on edge nodes.
  spec:
    template:
      metadata:
        labels:
          app: log-relay
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        securityContext:
          runAsUser: 1000
        containers:
        - name: log-relay
          image: docker.io/local/reference-edge:1
          command:
          - python3
          - -u
          - -c
          - |
            import socket
            listener = socket.socket(type=socket.SOCK_DGRAM)
            listener.bind(("", 5140))
            print("Listening for syslog on port 5140")
            while True:
                print(listener.recv(8192).decode(errors="replace"))
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 64Mi
    replicas: 1
    selector:
      matchLabels:
        app: log-relay
  EOF
  kubectl delete deployment/traefik
  sed "s/[$]{NAMESPACE}/$NAMESPACE/g" <<'EOF' | kubectl apply -f -
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: traefik
    labels:
      app: traefik
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: traefik
    template:
      metadata:
        labels:
          app: traefik
          tier: edge
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 8
        containers:
        - name: traefik
          image: docker.io/local/reference-edge:1
          command:
          - traefik
          args:
          - --global.checkNewVersion=false
          - --entryPoints.web.address=:8000
          - --providers.kubernetesIngress.namespaces=${NAMESPACE}
          - --providers.kubernetesIngress.disableClusterScopeResources
          - --providers.file.directory=/etc/dynamic
          - --metrics.prometheus.addRoutersLabels
          - --accessLog.filters.statusCodes=400-599
          - --ping
          env:
          - name: GOMAXPROCS
            value: '1'
          volumeMounts:
          - name: config
            mountPath: /etc/dynamic
          ports:
          - name: http
            containerPort: 8000
          - name: metrics
            containerPort: 8080
          resources:
            requests:
              cpu: 5m
              memory: 32Mi
            limits:
              memory: 256Mi
          readinessProbe:
            httpGet:
              path: /ping
              port: metrics
            timeoutSeconds: 10
          lifecycle:
            preStop:
              sleep:
                seconds: 4
        serviceAccountName: traefik
        volumes:
        - name: config
          configMap:
            name: traefik
        affinity:
          podAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels:
                  app: log-relay
              topologyKey: kubernetes.io/hostname
  EOF
  kubectl rollout status deployment/log-relay --timeout=240s
  kubectl rollout status deployment/traefik --timeout=240s
inject: |
  kubectl apply -f - <<'EOF'
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: telemetry-agent
    labels:
      app: telemetry-agent
    annotations:
      kubernetes.io/description: Collects logs on edge nodes. Replaces log-relay.
  spec:
    template:
      metadata:
        labels:
          app: telemetry-agent
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        securityContext:
          runAsUser: 1000
        containers:
        - name: telemetry-agent
          image: docker.io/local/reference-edge:1
          command:
          - python3
          - -u
          - -c
          - |
            import socket
            listener = socket.socket(type=socket.SOCK_DGRAM)
            listener.bind(("", 5140))
            print("Listening for syslog on port 5140")
            while True:
                print(listener.recv(8192).decode(errors="replace"))
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 64Mi
    replicas: 1
    selector:
      matchLabels:
        app: telemetry-agent
  EOF
  kubectl delete deployment/log-relay --cascade=foreground
  kubectl delete pod -l app=log-relay
  kubectl delete pod -l app=traefik
check: |
  test "$(kubectl get deployment/telemetry-agent -o 'jsonpath={.spec.replicas}')" -ge 1
recovery:
  fix: |
    kubectl patch deployment/traefik -p '{"spec": {"template": {"spec": {"affinity": {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{"labelSelector": {"matchLabels": {"app": "telemetry-agent"}}, "topologyKey": "kubernetes.io/hostname"}]}}}}}}'
    kubectl rollout status deployment/traefik --timeout=240s
