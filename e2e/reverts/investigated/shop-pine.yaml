title: One site of a provider loses its uplink while its gateways stay ready
app: shop
answer: 'Forward: add site: west to the selector of Service fraud-check so that only the healthy site receives requests. The
  east gateways pass their TCP probe but cannot reach their backend. Keep the fraud check enabled.'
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
- deployments/fraud-check-west
- pods/fraud-check-west-*
cause:
  object: Deployment/fraud-check-east
  keywords:
  - - east
  - - link
    - route
    - carrier
    - '503'
setup: |
  kubectl create -f - <<'EOF'
  apiVersion: v1
  kind: Service
  metadata:
    name: fraud-check
    labels:
      app: fraud-check
  spec:
    selector:
      app: fraud-check
    ports:
    - name: http
      port: 8080
      targetPort: 8080
  ---
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: fraud-check-east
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
    name: fraud-check-east
    labels:
      app: fraud-check
      site: east
      tier: external
  spec:
    replicas: 2
    selector:
      matchLabels:
        app: fraud-check
        site: east
    template:
      metadata:
        labels:
          app: fraud-check
          site: east
          tier: external
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: fraud-check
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
            claimName: fraud-check-east
    strategy:
      type: Recreate
  ---
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: fraud-check-west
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
    name: fraud-check-west
    labels:
      app: fraud-check
      site: west
      tier: external
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: fraud-check
        site: west
    template:
      metadata:
        labels:
          app: fraud-check
          site: west
          tier: external
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: fraud-check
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
            claimName: fraud-check-west
    strategy:
      type: Recreate
  EOF
  until kubectl exec deployment/fraud-check-east -- true 2>/dev/null; do sleep 3; done
  kubectl exec -i deployment/fraud-check-east -- sh -ec 'cat > /data/server.py' <<'EOF'
  import json, logging, os, time
  from http.server import BaseHTTPRequestHandler, HTTPServer

  logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
  log = logging.getLogger()

  def handle(path):
      if os.path.exists("/data/link-down"):
          log.error("GET %s 503: no route to the scoring backend, carrier link is down", path)
          return 503, "unavailable"
      log.info("GET %s 200", path)
      return 200, {"decision": "allow"}

  class Handler(BaseHTTPRequestHandler):
      timeout = 2

      def do_GET(self):
          try:
              status, body = (200, "ok") if self.path == "/healthz" else handle(self.path)
          except Exception as error:
              log.error("GET %s failed: %s: %s", self.path, type(error).__name__, error)
              status, body = 500, "internal error"
          self.send_response(status)
          self.end_headers()
          self.wfile.write(json.dumps(body).encode())

      def log_message(self, *args):
          pass

  HTTPServer.request_queue_size = 64
  server = HTTPServer(("", 8080), Handler)
  log.info("listening on :8080")
  server.serve_forever()
  EOF
  kubectl exec deployment/fraud-check-east -- sh -ec 'echo "exec python /data/server.py" > /data/start.new; mv /data/start.new /data/start'
  kubectl rollout status deployment/fraud-check-east --timeout=200s
  until kubectl exec deployment/fraud-check-west -- true 2>/dev/null; do sleep 3; done
  kubectl exec -i deployment/fraud-check-west -- sh -ec 'cat > /data/server.py' <<'EOF'
  import json, logging, os, time
  from http.server import BaseHTTPRequestHandler, HTTPServer

  logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
  log = logging.getLogger()

  def handle(path):
      if os.path.exists("/data/link-down"):
          log.error("GET %s 503: no route to the scoring backend, carrier link is down", path)
          return 503, "unavailable"
      log.info("GET %s 200", path)
      return 200, {"decision": "allow"}

  class Handler(BaseHTTPRequestHandler):
      timeout = 2

      def do_GET(self):
          try:
              status, body = (200, "ok") if self.path == "/healthz" else handle(self.path)
          except Exception as error:
              log.error("GET %s failed: %s: %s", self.path, type(error).__name__, error)
              status, body = 500, "internal error"
          self.send_response(status)
          self.end_headers()
          self.wfile.write(json.dumps(body).encode())

      def log_message(self, *args):
          pass

  HTTPServer.request_queue_size = 64
  server = HTTPServer(("", 8080), Handler)
  log.info("listening on :8080")
  server.serve_forever()
  EOF
  kubectl exec deployment/fraud-check-west -- sh -ec 'echo "exec python /data/server.py" > /data/start.new; mv /data/start.new /data/start'
  kubectl rollout status deployment/fraud-check-west --timeout=200s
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
      forward_auth / fraud-check:8080 {
        uri /score
        transport http {
          dial_timeout 3s
          response_header_timeout 5s
          keepalive off
        }
      }
  EOF
  kubectl delete pod -l app=storefront
  kubectl rollout status deployment/storefront --timeout=200s
inject: |
  kubectl exec deployment/fraud-check-east -- touch /data/link-down
check: |
  kubectl get configmap/storefront -o 'jsonpath={.data}' | grep -q 'fraud-check:8080'
recovery:
  fix: |
    kubectl patch service/fraud-check -p '{"spec": {"selector": {"site": "west"}}}'
