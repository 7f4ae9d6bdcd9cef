apiVersion: v1
kind: Service
metadata: {name: unleash, labels: {app: unleash}}
spec:
  selector: {app: unleash}
  ports: [{name: http, port: 4242}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: unleash, labels: {app: unleash}}
spec:
  replicas: 1
  selector: {matchLabels: {app: unleash}}
  template:
    metadata: {labels: {app: unleash}}
    spec:
      terminationGracePeriodSeconds: 2
      enableServiceLinks: false
      initContainers:
        - name: postgres
          image: docker.io/local/reference-web:1
          restartPolicy: Always
          command: [postgres, -D, /home/app/pgdata, -F, -k, "", -c, jit=off]
          startupProbe: {exec: {command: [pg_isready, -h, 127.0.0.1]}, periodSeconds: 3, timeoutSeconds: 10, failureThreshold: 60}
          resources: {requests: {cpu: 100m, memory: 48Mi}, limits: {memory: 512Mi}}
      containers:
        - name: unleash
          image: docker.io/local/reference-unleash:1
          env:
            - {name: DATABASE_URL, value: "postgres://postgres@127.0.0.1/postgres"}
            - {name: DATABASE_SSL, value: "false"}
            - {name: INIT_ADMIN_API_TOKENS, value: "*:*.test-admin"}
            - {name: INIT_CLIENT_API_TOKENS, value: "default:production.test-client"}
          readinessProbe: {httpGet: {path: /health, port: 4242}, periodSeconds: 10, timeoutSeconds: 10}
          resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 1Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: checkout, labels: {app: checkout}}
spec:
  selector: {app: checkout}
  ports: [{name: metrics, port: 8080}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: checkout, labels: {app: checkout}}
spec:
  replicas: 1
  selector: {matchLabels: {app: checkout}}
  template:
    metadata: {labels: {app: checkout}}
    spec:
      terminationGracePeriodSeconds: 2
      containers:
        - name: checkout
          image: docker.io/local/reference-web:1
          readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 15, timeoutSeconds: 10}
          resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 128Mi}}
          command:
            - /usr/bin/python3
            - -c
            # Requests fail while the flag is on, or while /tmp/broken exists.
            - |
              import contextlib, http.server, json, os, threading, time, urllib.request
              from prometheus_client import Counter, MetricsHandler

              requests, flags = Counter("http_requests", "Responses by status code", ["code"]), {}

              class Handler(MetricsHandler):
                  def do_GET(self):
                      if self.path == "/metrics":
                          return super().do_GET()
                      code = 500 if flags.get("new-pricing") or os.path.exists("/tmp/broken") else 200
                      requests.labels(code).inc()
                      self.send_response(code)
                      self.end_headers()

              threading.Thread(target=http.server.ThreadingHTTPServer(("", 8080), Handler).serve_forever).start()
              headers = {"Authorization": "default:production.test-client"}
              while True:
                  with contextlib.suppress(OSError):
                      request = urllib.request.Request("http://unleash:4242/api/client/features", headers=headers)
                      features = json.load(urllib.request.urlopen(request, timeout=10))["features"]
                      flags = {feature["name"]: feature["enabled"] for feature in features}
                  time.sleep(5)
