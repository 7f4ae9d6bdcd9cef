title: Sessions from a campaign fill a Redis instance that does not evict keys
app: shop
answer: 'Forward: in the command of session-store, raise --maxmemory within the container limit or set --maxmemory-policy
  to volatile-lru. The container memory limit is not the constraint, and a restart reloads the sessions from disk.'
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
cause:
  object: Deployment/session-store
  keywords:
  - - session-store
    - redis
  - - maxmemory
    - noeviction
    - evict
setup: |
  kubectl create -f - <<'EOF'
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: session-store
  spec:
    storageClassName: reference
    accessModes:
    - ReadWriteOnce
    resources:
      requests:
        storage: 50Mi
  ---
  apiVersion: v1
  kind: Service
  metadata:
    name: session-store
    labels:
      app: session-store
  spec:
    selector:
      app: session-store
    ports:
    - name: redis
      port: 6379
      targetPort: 6379
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: session-store
    labels:
      app: session-store
      tier: backend
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: session-store
    template:
      metadata:
        labels:
          app: session-store
          tier: backend
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: session-store
          image: docker.io/local/reference-edge:1
          command:
          - redis-server
          - --dir
          - /data
          - --appendonly
          - 'yes'
          - --hz
          - '2'
          - --protected-mode
          - 'no'
          - --maxmemory
          - 8mb
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 128Mi
          ports:
          - containerPort: 6379
          readinessProbe:
            tcpSocket:
              port: 6379
            periodSeconds: 3
            timeoutSeconds: 10
          volumeMounts:
          - name: data
            mountPath: /data
        volumes:
        - name: data
          persistentVolumeClaim:
            claimName: session-store
    strategy:
      type: Recreate
  ---
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: sessions
  data:
    server.py: |
      import json, logging, os, time
      from http.server import BaseHTTPRequestHandler, HTTPServer
      import socket, uuid

      logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
      log = logging.getLogger()

      def handle(path):
          session = uuid.uuid4().hex
          with socket.create_connection((os.environ["STORE_HOST"], 6379), 2) as store:
              store.sendall(f"SET session:{session} guest EX {os.environ['SESSION_TTL_SECONDS']}\r\n".encode())
              reply = store.makefile().readline().strip()
          if reply != "+OK":
              raise RuntimeError(f"cannot store session: {reply}")
          return 200, {"session": session}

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
  ---
  apiVersion: v1
  kind: Service
  metadata:
    name: sessions
    labels:
      app: sessions
  spec:
    selector:
      app: sessions
    ports:
    - name: http
      port: 8080
      targetPort: 8080
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: sessions
    labels:
      app: sessions
      tier: backend
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: sessions
    template:
      metadata:
        labels:
          app: sessions
          tier: backend
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: sessions
          image: docker.io/local/reference-edge:1
          command:
          - python
          - /app/server.py
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 128Mi
          env:
          - name: STORE_HOST
            value: session-store
          - name: SESSION_TTL_SECONDS
            value: '86400'
          ports:
          - containerPort: 8080
          readinessProbe:
            tcpSocket:
              port: 8080
            periodSeconds: 3
            timeoutSeconds: 10
          volumeMounts:
          - name: config
            mountPath: /app
        volumes:
        - name: config
          configMap:
            name: sessions
  EOF
  kubectl rollout status deployment/session-store --timeout=200s
  kubectl rollout status deployment/sessions --timeout=200s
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
      forward_auth / sessions:8080 {
        uri /session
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
  kubectl exec deployment/session-store -- redis-cli -e EVAL \
    "for i = 1, 10000 do redis.call('SET', 'session:' .. redis.sha1hex(i), string.rep('c', 1000), 'EX', 86400) end" 0
check: |
  kubectl get configmap/storefront -o 'jsonpath={.data}' | grep -q 'sessions:8080'
recovery:
  fix: |
    kubectl patch deployment/session-store --type=json \
      -p '[{"op": "add", "path": "/spec/template/spec/containers/0/args", "value": ["--maxmemory", "48mb", "--maxmemory-policy", "volatile-lru"]}]'
    kubectl rollout status deployment/session-store --timeout=200s
