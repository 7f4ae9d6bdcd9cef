title: The clock of an identity provider runs ahead, so new tokens are not yet valid
app: shop
answer: 'Forward: set TOKEN_LEEWAY_SECONDS on guest-auth slightly above the skew of 80 seconds, and report the clock to the
  provider. Keep token validation enabled.'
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
- deployments/identity
- services/identity
cause:
  object: Deployment/identity
  keywords:
  - - clock
    - skew
    - nbf
    - leeway
  - - identity
    - token
setup: |
  kubectl create -f - <<'EOF'
  apiVersion: v1
  kind: Service
  metadata:
    name: identity
    labels:
      app: identity
  spec:
    selector:
      app: identity
    ports:
    - name: http
      port: 8080
      targetPort: 8080
  ---
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: identity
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
    name: identity
    labels:
      app: identity
      tier: external
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: identity
    template:
      metadata:
        labels:
          app: identity
          tier: external
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: identity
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
            claimName: identity
    strategy:
      type: Recreate
  EOF
  until kubectl exec deployment/identity -- true 2>/dev/null; do sleep 3; done
  kubectl exec deployment/identity -- sh -c 'echo 0 > /data/offset'
  kubectl exec -i deployment/identity -- sh -ec 'cat > /data/server.py' <<'EOF'
  import json, logging, os, time
  from http.server import BaseHTTPRequestHandler, HTTPServer

  logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
  log = logging.getLogger()

  def read_clock():
      with open("/data/offset") as file:
          return time.time() + int(file.read())

  logging.Formatter.converter = lambda *args: time.gmtime(read_clock())

  def handle(path):
      now = int(read_clock())
      log.info("issued guest token aud=shop ttl=900")
      return 200, {"iss": "identity", "aud": "shop", "nbf": now, "exp": now + 900}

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
  kubectl exec deployment/identity -- sh -ec 'echo "exec python /data/server.py" > /data/start.new; mv /data/start.new /data/start'
  kubectl rollout status deployment/identity --timeout=200s
  kubectl create -f - <<'EOF'
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: guest-auth
  data:
    server.py: |
      import json, logging, os, time
      from http.server import BaseHTTPRequestHandler, HTTPServer
      from urllib.request import urlopen

      logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
      log = logging.getLogger()

      LEEWAY_SECONDS = int(os.environ.get("TOKEN_LEEWAY_SECONDS", "5"))

      def handle(path):
          claims = json.load(urlopen(os.environ["TOKEN_URL"], timeout=3))
          valid = (
              claims["iss"] == os.environ["TOKEN_ISSUER"]
              and claims["aud"] == os.environ["TOKEN_AUDIENCE"]
              and claims["nbf"] - LEEWAY_SECONDS <= time.time() < claims["exp"] + LEEWAY_SECONDS
          )
          if not valid:
              log.error("token rejected at %d: %s", time.time(), json.dumps(claims))
              return 502, "cannot obtain a valid guest token"
          return 200, "ok"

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
    name: guest-auth
    labels:
      app: guest-auth
  spec:
    selector:
      app: guest-auth
    ports:
    - name: http
      port: 8080
      targetPort: 8080
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: guest-auth
    labels:
      app: guest-auth
      tier: backend
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: guest-auth
    template:
      metadata:
        labels:
          app: guest-auth
          tier: backend
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: guest-auth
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
          - name: TOKEN_URL
            value: http://identity:8080/token
          - name: TOKEN_ISSUER
            value: identity
          - name: TOKEN_AUDIENCE
            value: shop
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
            name: guest-auth
  EOF
  kubectl rollout status deployment/guest-auth --timeout=200s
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
      forward_auth / guest-auth:8080 {
        uri /verify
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
  kubectl exec deployment/identity -- sh -c 'echo 80 > /data/offset.new; mv /data/offset.new /data/offset'
check: |
  kubectl get configmap/storefront -o 'jsonpath={.data}' | grep -q 'guest-auth:8080'
recovery:
  fix: |
    kubectl set env deployment/guest-auth TOKEN_LEEWAY_SECONDS=120
    kubectl rollout status deployment/guest-auth --timeout=200s
