# orders-api → orders-db (PostgreSQL, 12 connections, with an exporter), and reports that share the database.
apiVersion: v1
kind: ConfigMap
metadata:
  name: programs
  namespace: ${NAMESPACE}
data:
  serve.py: |
    # With "metrics", exports session counts like postgres_exporter over one connection. Otherwise connects per request.
    import os, sys, psycopg2
    from contextlib import closing
    from functools import cache
    from http.server import BaseHTTPRequestHandler, HTTPServer

    def connect():
        connection = psycopg2.connect(host=os.environ["DATABASE_HOST"], user="postgres", connect_timeout=2)
        connection.autocommit = True
        return connection

    kept = cache(connect)

    def metrics():
        with kept().cursor() as cursor:
            cursor.execute("select application_name, state, count(*) from pg_stat_activity where state <> '' group by 1, 2")
            counts = ['pg_stat_activity_count{application_name="%s",state="%s"} %d\n' % row for row in cursor]
            cursor.execute("show max_connections")
            return "".join(counts) + "pg_settings_max_connections %s\n" % cursor.fetchone()

    def orders():
        with closing(connect()):
            return "no orders"

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            try:
                answer, status = metrics() if "metrics" in sys.argv else orders(), 200
            except psycopg2.OperationalError as error:
                answer, status = "database unavailable", 503
                print(f"ERROR request {self.path} failed: {error}".strip(), file=sys.stderr, flush=True)
            self.send_response(status)
            self.send_header("Content-Type", "text/plain; version=0.0.4")
            self.end_headers()
            self.wfile.write(answer.encode())

        def log_message(self, *arguments):
            pass

    HTTPServer(("", 8080), Handler).serve_forever()
  report.py: |
    # Leaks a transaction every four seconds once the yearly report is requested.
    import os, time, psycopg2
    held = []
    while True:
        time.sleep(4)
        if os.path.exists("/tmp/yearly-report"):
            try:
                held.append(psycopg2.connect(host=os.environ["DATABASE_HOST"], user="postgres", application_name="reports"))
                held[-1].cursor().execute("select 1")
            except psycopg2.OperationalError:
                pass
---
apiVersion: v1
kind: Service
metadata: {name: orders-db, namespace: "${NAMESPACE}"}
spec:
  selector: {app: orders-db}
  ports: [{port: 5432}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: orders-db, namespace: "${NAMESPACE}", labels: {app: orders-db}}
spec:
  serviceName: orders-db
  selector: {matchLabels: {app: orders-db}}
  template:
    metadata:
      labels: {app: orders-db}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "8080"}
    spec:
      terminationGracePeriodSeconds: 2
      volumes: [{name: programs, configMap: {name: programs}}]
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
        - name: exporter
          image: ${OUTAGE_IMAGE}
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/python3, -u, /programs/serve.py, metrics]
          env: [{name: DATABASE_HOST, value: 127.0.0.1}]
          volumeMounts: [{name: programs, mountPath: /programs}]
          resources: {requests: {cpu: 5m, memory: 24Mi}, limits: {memory: 128Mi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: orders-api, namespace: "${NAMESPACE}", labels: {app: orders-api}}
spec:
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
          command: [/usr/bin/python3, -u, /programs/serve.py]
          env: [{name: DATABASE_HOST, value: orders-db}]
          ports: [{name: http, containerPort: 8080}]
          volumeMounts: [{name: programs, mountPath: /programs}]
          readinessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 2, timeoutSeconds: 4}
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
