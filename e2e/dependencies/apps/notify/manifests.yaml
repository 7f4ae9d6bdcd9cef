apiVersion: v1
kind: Secret
metadata:
  name: rabbitmq
  labels: {app: rabbitmq}
stringData:
  password: 'reference-only'
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: dispatcher
  labels: {app: dispatcher}
data:
  RATE_LIMIT_PER_MINUTE: '${RATE_LIMIT}'
  PREFETCH: '5'
  LOG_LEVEL: 'INFO'
---
apiVersion: v1
kind: Service
metadata:
  name: notify-api
  labels: {app: notify-api}
spec:
  selector: {app: notify-api}
  ports:
    - {name: http, port: 80, targetPort: 8000}
    - {name: metrics, port: 9100, targetPort: 9100}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: notify-api
  labels: {app: notify-api}
spec:
  replicas: 1
  selector:
    matchLabels: {app: notify-api}
  template:
    metadata:
      labels: {app: notify-api}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: api
          image: docker.io/local/reference-platform:1
          command: [python, /app/notify_api.py]
          env:
            - {name: SITE, value: '${MARKER}-eu1'}
            - {name: AMQP_PASSWORD, valueFrom: {secretKeyRef: {name: rabbitmq, key: password}}}
            - {name: AMQP_URL, value: 'amqp://app:$(AMQP_PASSWORD)@rabbitmq.${RABBITMQ}.svc.cluster.local:5672/${NAMESPACE}'}
            - {name: QUEUE, value: '${QUEUE}'}
            - {name: DIGEST_QUEUE, value: '${DIGEST_QUEUE}'}
            - {name: DIGEST_EVERY, value: '${DIGEST_EVERY}'}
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
  name: dispatcher
  labels: {app: dispatcher}
spec:
  replicas: 1
  selector:
    matchLabels: {app: dispatcher}
  template:
    metadata:
      labels: {app: dispatcher}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: worker
          image: docker.io/local/reference-platform:1
          command: [python, /app/notify_worker.py]
          envFrom: [{configMapRef: {name: dispatcher}}]
          env:
            - {name: SITE, value: '${MARKER}-eu1'}
            - {name: AMQP_PASSWORD, valueFrom: {secretKeyRef: {name: rabbitmq, key: password}}}
            - {name: AMQP_URL, value: 'amqp://app:$(AMQP_PASSWORD)@rabbitmq.${RABBITMQ}.svc.cluster.local:5672/${NAMESPACE}'}
            - {name: QUEUE, value: '${QUEUE}'}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 192Mi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: digest
  labels: {app: digest}
spec:
  replicas: 1
  selector:
    matchLabels: {app: digest}
  template:
    metadata:
      labels: {app: digest}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: worker
          image: docker.io/local/reference-platform:1
          command: [python, /app/notify_worker.py]
          env:
            - {name: SITE, value: '${MARKER}-eu1'}
            - {name: AMQP_PASSWORD, valueFrom: {secretKeyRef: {name: rabbitmq, key: password}}}
            - {name: AMQP_URL, value: 'amqp://app:$(AMQP_PASSWORD)@rabbitmq.${RABBITMQ}.svc.cluster.local:5672/${NAMESPACE}'}
            - {name: QUEUE, value: '${DIGEST_QUEUE}'}
            - {name: RATE_LIMIT_PER_MINUTE, value: '600'}
            - {name: PREFETCH, value: '5'}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 192Mi}
