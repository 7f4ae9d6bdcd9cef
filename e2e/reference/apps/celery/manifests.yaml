apiVersion: v1
kind: ConfigMap
metadata:
  name: redis
data:
  redis.conf: |
    bind 0.0.0.0
    port 6379
    protected-mode no
    dir /data
    save ""
    appendonly yes
    appendfsync everysec
    maxmemory-policy noeviction
    hz 2
---
apiVersion: v1
kind: Service
metadata:
  name: redis
  labels: {app: redis}
spec:
  selector: {app: redis}
  ports:
    - {name: redis, port: 6379, targetPort: 6379}
    - {name: metrics, port: 9121, targetPort: 9121}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis
  labels: {app: redis}
spec:
  replicas: 1
  serviceName: redis
  selector:
    matchLabels: {app: redis}
  template:
    metadata:
      labels: {app: redis}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      containers:
        - name: redis
          image: docker.io/local/reference-web:1
          imagePullPolicy: IfNotPresent
          command: [redis-server, /etc/redis/redis.conf]
          ports: [{containerPort: 6379}]
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 15, timeoutSeconds: 10}
          livenessProbe: {tcpSocket: {port: 6379}, periodSeconds: 60, timeoutSeconds: 10, failureThreshold: 10}
          resources: {requests: {cpu: 2m, memory: 16Mi}, limits: {memory: 64Mi}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /etc/redis}
        - name: exporter
          image: docker.io/local/reference-web:1
          imagePullPolicy: IfNotPresent
          command: [prometheus-redis-exporter, "-redis.addr=redis://127.0.0.1:6379", -check-single-keys=db0=invoices]
          ports: [{containerPort: 9121}]
          resources: {requests: {cpu: 2m, memory: 16Mi}, limits: {memory: 64Mi}}
      volumes:
        - {name: config, configMap: {name: redis}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: reference
        resources: {requests: {storage: 1Gi}}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: celery
data:
  CELERY_BROKER_URL: "redis://redis:6379/0"
  CELERY_RESULT_BACKEND: "redis://redis:6379/1"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: billing-code
data:
  tasks.py: |
    from celery import Celery, signals
    from prometheus_client import Counter, start_http_server

    app = Celery("billing")
    app.conf.update(
        task_default_queue="invoices",
        result_expires=300,
        broker_connection_max_retries=None,
        redis_socket_connect_timeout=5,
        result_backend_transport_options={"retry_policy": {"max_retries": 1}},
    )
    TASKS = Counter("celery_tasks_total", "Finished tasks.", ["state"])

    @app.task
    def total_invoice(amounts):
        return sum(amounts)

    @signals.worker_ready.connect
    def serve_metrics(**_):
        start_http_server(9808)

    @signals.task_postrun.connect
    def count_task(state, **_):
        TASKS.labels(state).inc()
  api.py: |
    import json
    import logging
    from http import HTTPStatus

    from celery.exceptions import TimeoutError
    from prometheus_client import Counter, Histogram, make_wsgi_app
    from tasks import app, total_invoice

    logging.basicConfig(level="INFO", format="%(asctime)s %(levelname)s %(name)s %(message)s")
    log = logging.getLogger("api")
    REQUESTS = Counter("http_requests_total", "HTTP requests.", ["code"])
    LATENCY = Histogram("http_request_duration_seconds", "HTTP request latency.")
    metrics = make_wsgi_app()

    def create_invoice(request):
        try:
            with app.connection_for_write(transport_options={"max_retries": 0}) as connection:
                connection.connect()
                result = total_invoice.apply_async([json.load(request)], connection=connection, retry=False)
            return 200, {"total": result.get(timeout=6)}
        except TimeoutError:
            log.error("Timed out waiting for task %s[%s]", total_invoice.name, result.id)
            return 504, {}
        except Exception:
            log.exception("Exception on POST /invoices")
            return 500, {}

    def application(environ, start_response):
        path = environ["PATH_INFO"]
        if path == "/metrics":
            return metrics(environ, start_response)
        code, body = 200, {}
        if path != "/healthz":
            with LATENCY.time():
                code, body = create_invoice(environ["wsgi.input"]) if path == "/invoices" else (404, {})
            REQUESTS.labels(code).inc()
        start_response(f"{code} {HTTPStatus(code).phrase}", [("Content-Type", "application/json")])
        return [json.dumps(body).encode()]
---
apiVersion: v1
kind: Service
metadata:
  name: worker
  labels: {app: worker}
spec:
  selector: {app: worker}
  ports:
    - {name: metrics, port: 9808, targetPort: 9808}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: worker
  labels: {app: worker}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: worker}
  template:
    metadata:
      labels: {app: worker}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      containers:
        - name: worker
          image: docker.io/local/reference-web:1
          imagePullPolicy: IfNotPresent
          command: [python3, -m, celery, --app=tasks, worker]
          args: [--queues=invoices, --pool=solo, --loglevel=INFO, --without-gossip, --without-mingle, --without-heartbeat]
          workingDir: /app
          envFrom: [{configMapRef: {name: celery}}]
          ports: [{containerPort: 9808}]
          readinessProbe: {httpGet: {path: /metrics, port: 9808}, periodSeconds: 15, timeoutSeconds: 10}
          livenessProbe: {tcpSocket: {port: 9808}, periodSeconds: 60, timeoutSeconds: 10, failureThreshold: 10}
          resources: {requests: {cpu: 2m, memory: 48Mi}, limits: {memory: 192Mi}}
          volumeMounts:
            - {name: code, mountPath: /app}
      volumes:
        - {name: code, configMap: {name: billing-code}}
---
apiVersion: v1
kind: Service
metadata:
  name: billing-api
  labels: {app: billing-api}
spec:
  selector: {app: billing-api}
  ports:
    - {name: http, port: 80, targetPort: 8000}
    - {name: metrics, port: 8000, targetPort: 8000}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: billing-api
  labels: {app: billing-api}
spec:
  replicas: 1
  selector:
    matchLabels: {app: billing-api}
  template:
    metadata:
      labels: {app: billing-api}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      containers:
        - name: api
          image: docker.io/local/reference-web:1
          imagePullPolicy: IfNotPresent
          command: [gunicorn, "--bind=:8000", --threads=4, --timeout=300, --access-logfile=-, api]
          workingDir: /app
          envFrom: [{configMapRef: {name: celery}}]
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          ports: [{containerPort: 8000}]
          readinessProbe: {httpGet: {path: /healthz, port: 8000}, periodSeconds: 15, timeoutSeconds: 10}
          livenessProbe: {tcpSocket: {port: 8000}, periodSeconds: 60, timeoutSeconds: 10, failureThreshold: 10}
          resources: {requests: {cpu: 2m, memory: 48Mi}, limits: {memory: 192Mi}}
          volumeMounts:
            - {name: code, mountPath: /app}
      volumes:
        - {name: code, configMap: {name: billing-code}}
