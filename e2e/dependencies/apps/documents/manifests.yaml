apiVersion: v1
kind: Service
metadata:
  name: redis
  namespace: ${BROKER}
  labels: {app: redis}
spec:
  selector: {app: redis}
  ports:
    - {name: redis, port: 6379, targetPort: 6379}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis
  namespace: ${BROKER}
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
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: redis
          image: docker.io/local/reference-platform:1
          command: [redis-server]
          args: [--save, '', --protected-mode, 'no', --hz, '2']
          env:
            - {name: SITE, value: '${BROKER_MARKER}-eu1'}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 192Mi}
          ports: [{containerPort: 6379}]
          readinessProbe:
            tcpSocket: {port: 6379}
            timeoutSeconds: 8
---
apiVersion: v1
kind: Service
metadata:
  name: celery-exporter
  namespace: ${BROKER}
  labels: {app: celery-exporter}
spec:
  selector: {app: celery-exporter}
  ports:
    - {name: metrics, port: 9808, targetPort: 9808}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: celery-exporter
  namespace: ${BROKER}
  labels: {app: celery-exporter}
spec:
  replicas: 1
  selector:
    matchLabels: {app: celery-exporter}
  template:
    metadata:
      labels: {app: celery-exporter}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: exporter
          image: docker.io/local/reference-platform:1
          command: [python, -c, 'from src.cli import cli; cli()']
          args: ['--broker-url=redis://redis:6379/0', --retry-interval=5, '--queues=${QUEUE}']
          env:
            - {name: SITE, value: '${BROKER_MARKER}-eu1'}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 192Mi}
          ports: [{containerPort: 9808}]
          readinessProbe:
            tcpSocket: {port: 9808}
            timeoutSeconds: 8
---
apiVersion: v1
kind: Service
metadata:
  name: documents-api
  labels: {app: documents-api}
spec:
  selector: {app: documents-api}
  ports:
    - {name: http, port: 80, targetPort: 8000}
    - {name: metrics, port: 9100, targetPort: 9100}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: documents-api
  labels: {app: documents-api}
spec:
  replicas: 1
  selector:
    matchLabels: {app: documents-api}
  template:
    metadata:
      labels: {app: documents-api}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: api
          image: docker.io/local/reference-platform:1
          command: [python, /app/documents_api.py]
          env:
            - {name: SITE, value: '${MARKER}-eu1'}
            - {name: CELERY_BROKER_URL, value: 'redis://redis.${BROKER}.svc.cluster.local:6379/0'}
            - {name: TASK_QUEUE, value: '${QUEUE}'}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 192Mi}
          ports: [{containerPort: 8000}]
          readinessProbe:
            tcpSocket: {port: 8000}
            timeoutSeconds: 8
          lifecycle:
            preStop:
              sleep: {seconds: 3}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: renderer
  labels: {app: renderer}
spec:
  replicas: 1
  selector:
    matchLabels: {app: renderer}
  template:
    metadata:
      labels: {app: renderer}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: worker
          image: docker.io/local/reference-platform:1
          command: [python, -m, celery]
          args: [-A, tasks, worker, -Q, '${QUEUE}', --concurrency=2, --loglevel=INFO, --without-gossip, --without-mingle, --heartbeat-interval=10]
          env:
            - {name: SITE, value: '${MARKER}-eu1'}
            - {name: CELERY_BROKER_URL, value: 'redis://redis.${BROKER}.svc.cluster.local:6379/0'}
            - {name: TASK_QUEUE, value: '${QUEUE}'}
            - {name: RENDER_SETTLE_MS, value: '${RENDER_MS}'}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 384Mi}
