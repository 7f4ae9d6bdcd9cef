title: A health check on an optional scanner takes every registry replica out of service
app: registry
answer: 'Forward: remove the scanner''s entry from health.http in ConfigMap registry and restart the registry. The scanner
  downloaded a database that it cannot read. It only receives asynchronous push notifications, but the registry returns 503
  for all requests while any health check fails, so changing the readiness probe is not enough.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
- deployments/synthetics
- configmaps/synthetics
- services/synthetics
- deployments/scanner
- configmaps/scanner
- services/scanner
cause:
  object: Deployment/scanner
  keywords:
  - - scanner
  - - health
    - database
    - schema
setup: |
  # Re-create an object with a patch from stdin, so that it has a single revision.
  recreate() {
    patched=$(kubectl patch "$1" --dry-run=client -o json --patch "$(sed "s/@NAMESPACE@/$NAMESPACE/g")")
    printf '%s' "$patched" | kubectl replace --force --cascade="${2:-background}" -f -
  }
  kubectl create -f - <<'EOF'
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: scanner
  data:
    main.py: |
      import json
      from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
      from pathlib import Path

      SUPPORTED_SCHEMAS = (4, 5)

      class Handler(BaseHTTPRequestHandler):
          def log_message(self, *args):
              pass

          def reply(self, status, body=b"", headers=None):
              self.send_response(status)
              for name, value in (headers or {}).items():
                  self.send_header(name, value)
              self.send_header("Content-Length", str(len(body)))
              self.end_headers()
              self.wfile.write(body)

          def do_HEAD(self):
              database = json.loads(Path("/state/db.json").read_text())
              if database["schema"] in SUPPORTED_SCHEMAS:
                  return self.reply(200)
              print(f"ERROR cannot open vulnerability database {database['build']}: schema {database['schema']} "
                    f"is not supported; scans stay queued")
              self.reply(503)

          do_GET = do_HEAD

          def do_POST(self):
              with open("/state/queue", "ab") as queue:
                  queue.write(self.rfile.read(int(self.headers["Content-Length"])))
              self.reply(202)

      ThreadingHTTPServer.request_queue_size = 64
      ThreadingHTTPServer(("", 8080), Handler).serve_forever()
  ---
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: scanner
  spec:
    storageClassName: reference
    accessModes:
    - ReadWriteMany
    resources:
      requests:
        storage: 100Mi
  ---
  apiVersion: v1
  kind: Service
  metadata:
    name: scanner
    labels:
      app: scanner
  spec:
    selector:
      app: scanner
    ports:
    - name: http
      port: 8080
      targetPort: 8080
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: scanner
    labels:
      app: scanner
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: scanner
    template:
      metadata:
        labels:
          app: scanner
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: scanner
          image: docker.io/local/reference-edge:1
          command:
          - python3
          - -u
          - /app/main.py
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 96Mi
          volumeMounts:
          - name: app
            mountPath: /app
          - name: state
            mountPath: /state
          readinessProbe:
            tcpSocket:
              port: 8080
            periodSeconds: 5
            timeoutSeconds: 10
        volumes:
        - name: app
          configMap:
            name: scanner
        - name: state
          persistentVolumeClaim:
            claimName: scanner
  EOF
  recreate configmap/registry <<'EOF'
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
      notifications:
        endpoints:
          - name: scanner
            url: http://scanner:8080/events
            timeout: 2s
            threshold: 5
            backoff: 30s
            ignoredmediatypes: [application/octet-stream]
            ignore: {actions: [pull]}
      health:
        storagedriver: {enabled: true, interval: 10s, threshold: 3}
        http:
          - {uri: "http://scanner:8080/status", timeout: 5s, interval: 5s, threshold: 3}
  metadata:
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: null
  EOF
  kubectl rollout status deployment/scanner --timeout=200s
  kubectl exec -i deployment/scanner -- sh -ec 'cat > /state/db.json.new; mv /state/db.json.new /state/db.json' <<'EOF'
  {
    "schema": 5,
    "build": "b20418"
  }
  EOF
  recreate deployment/registry foreground <<'EOF'
  metadata:
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: null
  EOF
  kubectl rollout status deployment/registry --timeout=200s
inject: |
  kubectl exec -i deployment/scanner -- sh -ec 'cat > /state/db.json.new; mv /state/db.json.new /state/db.json' <<'EOF'
  {
    "schema": 6,
    "build": "b20419"
  }
  EOF
recovery:
  fix: |
    kubectl get configmap/registry -o yaml | sed -e '/^      http:$/d' -e '/scanner:8080.status/d' | kubectl replace -f -
    kubectl rollout restart deployment/registry
    kubectl rollout status deployment/registry --timeout=200s
