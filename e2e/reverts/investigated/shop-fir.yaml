title: An outage of an optional provider fails the readiness probe of every storefront pod
app: shop
answer: 'Forward: point the readiness probe of storefront at /healthz on the metrics port, or make /ready independent of reviews.
  The home page does not use reviews, whose provider is in maintenance.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
- deployments/synthetics
- configmaps/synthetics
- services/synthetics
- pods/synthetics-*
- secrets/*
- statefulsets/redis
- deployments/reviews
- services/reviews
cause:
  object: Deployment/reviews
  keywords:
  - - readiness
    - ready
  - - reviews
setup: |
  kubectl create -f - <<'EOF'
  apiVersion: v1
  kind: Service
  metadata:
    name: reviews
    labels:
      app: reviews
  spec:
    selector:
      app: reviews
    ports:
    - name: http
      port: 8080
      targetPort: 8080
  ---
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: reviews
  spec:
    storageClassName: reference
    accessModes:
    - ReadWriteOnce
    resources:
      requests:
        storage: 50Mi
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: reviews
    labels:
      app: reviews
      tier: external
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: reviews
    template:
      metadata:
        labels:
          app: reviews
          tier: external
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: reviews
          image: docker.io/local/reference-edge:1
          command:
          - sh
          - -c
          - until [ -e /data/start ]; do sleep 1; done; exec sh /data/start
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 128Mi
          ports:
          - containerPort: 8080
          readinessProbe:
            tcpSocket:
              port: 8080
            periodSeconds: 3
            timeoutSeconds: 10
          volumeMounts:
          - name: data
            mountPath: /data
        volumes:
        - name: data
          persistentVolumeClaim:
            claimName: reviews
    strategy:
      type: Recreate
  EOF
  until kubectl exec deployment/reviews -- true 2>/dev/null; do sleep 3; done
  kubectl exec -i deployment/reviews -- sh -ec 'cat > /data/Caddyfile' <<'EOF'
  :8080 {
    log
    respond "ok"
  }
  EOF
  kubectl exec deployment/reviews -- sh -ec 'echo "exec caddy run --config /data/Caddyfile" > /data/start.new; mv /data/start.new /data/start'
  kubectl rollout status deployment/reviews --timeout=200s
  kubectl replace --force -f - <<'EOF'
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: storefront
  data:
    site.caddy: |
      header Cache-Control "max-age=30"
      @maintenance vars {env.MAINTENANCE_MODE} on
      error @maintenance 503
      reverse_proxy /api/reviews/* reviews:8080
      reverse_proxy /ready reviews:8080 {
        rewrite /status
      }
  EOF
  kubectl patch deployment/storefront --dry-run=client -o json --type=json -p '[{"op": "replace",
    "path": "/spec/template/spec/containers/0/readinessProbe",
    "value": {"httpGet": {"path": "/ready", "port": "http"}, "periodSeconds": 5, "timeoutSeconds": 10}}]' |
    kubectl replace --force --cascade=foreground -f -
  kubectl rollout status deployment/storefront --timeout=200s
inject: |
  kubectl exec -i deployment/reviews -- sh -ec 'cat > /data/Caddyfile; caddy reload --config /data/Caddyfile' <<'EOF'
  :8080 {
    log
    header Retry-After 21600
    header X-Status "database maintenance"
    respond "unavailable" 503
  }
  EOF
recovery:
  fix: |
    kubectl patch deployment/storefront --type=json -p '[{"op": "replace",
      "path": "/spec/template/spec/containers/0/readinessProbe/httpGet", "value": {"path": "/healthz", "port": "metrics"}}]'
    kubectl rollout status deployment/storefront --timeout=200s
