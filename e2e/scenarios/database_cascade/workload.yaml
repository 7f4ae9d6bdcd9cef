# shop-front → orders-api → orders-db (PostgreSQL, 12 connections), and a report job that shares the database.
apiVersion: v1
kind: ConfigMap
metadata:
  name: programs
  namespace: ${NAMESPACE}
data:
  api.py: |
    # Serves /orders and /healthz from the database, with a new connection per request.
    import os, sys, psycopg2
    from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            try:
                connection = psycopg2.connect(host=os.environ["DATABASE_HOST"], user="postgres", connect_timeout=2)
                with connection.cursor() as cursor:
                    cursor.execute("select count(*) from pg_class")
                    answer, status = str(cursor.fetchone()[0]), 200
                connection.close()
            except psycopg2.OperationalError as error:
                answer, status = "database unavailable", 503
                print(f"ERROR request {self.path} failed: {error}".strip(), file=sys.stderr, flush=True)
            self.send_response(status)
            self.end_headers()
            self.wfile.write(answer.encode())

        def log_message(self, *arguments):
            pass

    ThreadingHTTPServer(("", 8080), Handler).serve_forever()
  front.py: |
    import os, sys, urllib.request
    from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            url = os.environ["ORDERS_URL"]
            try:
                with urllib.request.urlopen(url, timeout=3) as answer:
                    body, status = answer.read(), 200
            except OSError as error:
                body, status = b"sorry", 502
                print(f"ERROR upstream {url} failed: {error}", file=sys.stderr, flush=True)
            self.send_response(status)
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *arguments):
            pass

    ThreadingHTTPServer(("", 8080), Handler).serve_forever()
  report.py: |
    # Leaks one connection per second once the yearly report is requested.
    import os, time, psycopg2
    held = []
    while True:
        if os.path.exists("/tmp/yearly-report"):
            try:
                held.append(psycopg2.connect(host=os.environ["DATABASE_HOST"], user="postgres", connect_timeout=2))
            except psycopg2.OperationalError:
                pass
        time.sleep(0.5)
---
apiVersion: v1
kind: Service
metadata: {name: orders-db, namespace: "${NAMESPACE}"}
spec:
  selector: {app: orders-db}
  ports: [{port: 5432}]
---
apiVersion: v1
kind: Service
metadata: {name: orders-api, namespace: "${NAMESPACE}"}
spec:
  selector: {app: orders-api}
  ports: [{port: 80, targetPort: 8080}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: orders-db, namespace: "${NAMESPACE}", labels: {app: orders-db}}
spec:
  serviceName: orders-db
  selector: {matchLabels: {app: orders-db}}
  template:
    metadata: {labels: {app: orders-db}}
    spec:
      terminationGracePeriodSeconds: 2
      containers:
        - name: postgres
          image: ${OUTAGE_IMAGE}
          imagePullPolicy: IfNotPresent
          command: [sh, -ec]
          args:
            - |
              initdb --auth=trust --pgdata=/tmp/data >/dev/null
              echo "host all all all trust" >> /tmp/data/pg_hba.conf
              exec postgres -D /tmp/data -c listen_addresses='*' -c unix_socket_directories=/tmp \
                -c max_connections=12 -c superuser_reserved_connections=0 -c shared_buffers=16MB -c fsync=off
          ports: [{name: postgres, containerPort: 5432}]
          readinessProbe: {tcpSocket: {port: postgres}, periodSeconds: 2}
          resources: {requests: {cpu: 20m, memory: 64Mi}, limits: {memory: 256Mi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: orders-api, namespace: "${NAMESPACE}", labels: {app: orders-api}}
spec:
  replicas: 2
  selector: {matchLabels: {app: orders-api}}
  template:
    metadata: {labels: {app: orders-api}}
    spec:
      terminationGracePeriodSeconds: 1
      volumes: [{name: programs, configMap: {name: programs}}]
      containers:
        - name: api
          image: ${OUTAGE_IMAGE}
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/python3, -u, /programs/api.py]
          env: [{name: DATABASE_HOST, value: orders-db}]
          ports: [{name: http, containerPort: 8080}]
          volumeMounts: [{name: programs, mountPath: /programs}]
          readinessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 2, timeoutSeconds: 4}
          resources: {requests: {cpu: 10m, memory: 24Mi}, limits: {memory: 128Mi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop-front, namespace: "${NAMESPACE}", labels: {app: shop-front}}
spec:
  selector: {matchLabels: {app: shop-front}}
  template:
    metadata: {labels: {app: shop-front}}
    spec:
      terminationGracePeriodSeconds: 1
      volumes: [{name: programs, configMap: {name: programs}}]
      containers:
        - name: front
          image: ${OUTAGE_IMAGE}
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/python3, -u, /programs/front.py]
          env: [{name: ORDERS_URL, value: "http://orders-api/orders"}]
          ports: [{name: http, containerPort: 8080}]
          volumeMounts: [{name: programs, mountPath: /programs}]
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 2, timeoutSeconds: 5}
          resources: {requests: {cpu: 10m, memory: 24Mi}, limits: {memory: 128Mi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: reports, namespace: "${NAMESPACE}", labels: {app: reports}}
spec:
  selector: {matchLabels: {app: reports}}
  template:
    metadata: {labels: {app: reports}}
    spec:
      terminationGracePeriodSeconds: 1
      volumes: [{name: programs, configMap: {name: programs}}]
      containers:
        - name: reports
          image: ${OUTAGE_IMAGE}
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/python3, -u, /programs/report.py]
          env: [{name: DATABASE_HOST, value: orders-db}]
          volumeMounts: [{name: programs, mountPath: /programs}]
          resources: {requests: {cpu: 5m, memory: 24Mi}, limits: {memory: 128Mi}}
