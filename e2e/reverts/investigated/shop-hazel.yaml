title: A supplier feed grows until the liveness probe interrupts every load
app: shop
answer: 'Forward: give pricing a startup probe, or a liveness delay, that allows at least a minute for loading the feed. The
  feed grew from 2 to 45 pages, and the kubelet kills the container before it listens.'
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
- deployments/supplier-feed
- services/supplier-feed
cause:
  object: Deployment/pricing
  keywords:
  - - liveness
    - startup
  - - feed
    - pages
    - load
setup: |
  kubectl rollout status statefulset/redis --timeout=200s
  kubectl rollout status deployment/catalog --timeout=200s
  kubectl create -f - <<'EOF'
  apiVersion: v1
  kind: Service
  metadata:
    name: supplier-feed
    labels:
      app: supplier-feed
  spec:
    selector:
      app: supplier-feed
    ports:
    - name: http
      port: 8080
      targetPort: 8080
  ---
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: supplier-feed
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
    name: supplier-feed
    labels:
      app: supplier-feed
      tier: external
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: supplier-feed
    template:
      metadata:
        labels:
          app: supplier-feed
          tier: external
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: supplier-feed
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
            claimName: supplier-feed
    strategy:
      type: Recreate
  EOF
  until kubectl exec deployment/supplier-feed -- true 2>/dev/null; do sleep 3; done
  kubectl exec deployment/supplier-feed -- sh -c 'echo 2 > /data/pages'
  kubectl exec -i deployment/supplier-feed -- sh -ec 'cat > /data/server.py' <<'EOF'
  import json, logging, os, time
  from http.server import BaseHTTPRequestHandler, HTTPServer

  logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
  log = logging.getLogger()

  def handle(path):
      with open("/data/pages") as file:
          pages = int(file.read())
      if path == "/manifest":
          return 200, {"edition": 700 + pages, "pages": pages}
      time.sleep(1)
      page = int(path.rsplit("/", 1)[1])
      return 200, {"Kettle": 24} if page == pages else {f"Item {page}": 10 + page}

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
  kubectl exec deployment/supplier-feed -- sh -ec 'echo "exec python /data/server.py" > /data/start.new; mv /data/start.new /data/start'
  kubectl rollout status deployment/supplier-feed --timeout=200s
  kubectl create -f - <<'EOF'
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: pricing
  data:
    server.py: |
      import json, logging, os, time
      from http.server import BaseHTTPRequestHandler, HTTPServer
      from urllib.request import urlopen

      logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
      log = logging.getLogger()

      FEED = os.environ["FEED_URL"]
      edition, prices, checked_at = None, {}, 0

      def refresh():
          global edition, prices, checked_at
          checked_at = time.time()
          manifest = json.load(urlopen(f"{FEED}/manifest", timeout=10))
          if manifest["edition"] == edition:
              return
          prices = {}
          for page in range(1, manifest["pages"] + 1):
              prices.update(json.load(urlopen(f"{FEED}/pages/{page}", timeout=10)))
              log.info("edition %d: loaded page %d of %d", manifest["edition"], page, manifest["pages"])
          edition = manifest["edition"]

      def handle(path):
          products = json.loads(json.load(urlopen(os.environ["CATALOG_URL"], timeout=3))["GET"])
          return 200, {"GET": json.dumps([{**p, "price": prices.get(p["name"], p["price"])} for p in products])}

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

      refresh()
      HTTPServer.request_queue_size = 64
      server = HTTPServer(("", 8080), Handler)
      log.info("listening on :8080")
      server.timeout = 5
      while True:
          server.handle_request()
          if time.time() - checked_at > 10:
              refresh()
  ---
  apiVersion: v1
  kind: Service
  metadata:
    name: pricing
    labels:
      app: pricing
  spec:
    selector:
      app: pricing
    ports:
    - name: http
      port: 8080
      targetPort: 8080
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: pricing
    labels:
      app: pricing
      tier: backend
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: pricing
    template:
      metadata:
        labels:
          app: pricing
          tier: backend
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: pricing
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
          - name: FEED_URL
            value: http://supplier-feed:8080
          - name: CATALOG_URL
            value: http://catalog:7379/GET/products
          ports:
          - containerPort: 8080
          readinessProbe:
            tcpSocket:
              port: 8080
            periodSeconds: 3
            timeoutSeconds: 10
          livenessProbe:
            httpGet:
              path: /healthz
              port: 8080
            initialDelaySeconds: 10
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 3
          volumeMounts:
          - name: config
            mountPath: /app
        volumes:
        - name: config
          configMap:
            name: pricing
  EOF
  kubectl rollout status deployment/pricing --timeout=200s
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
      reverse_proxy /api/products pricing:8080 {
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
  kubectl exec deployment/supplier-feed -- sh -c 'echo 45 > /data/pages.new; mv /data/pages.new /data/pages'
check: |
  kubectl get configmap/storefront -o 'jsonpath={.data}' | grep -q 'pricing:8080'
recovery:
  fix: |
    kubectl patch deployment/pricing --type=json -p '[{"op": "add", "path": "/spec/template/spec/containers/0/startupProbe",
      "value": {"tcpSocket": {"port": 8080}, "periodSeconds": 3, "failureThreshold": 60}}]'
    kubectl rollout status deployment/pricing --timeout=200s
