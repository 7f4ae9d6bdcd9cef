apiVersion: v1
kind: Service
metadata:
  name: search
  labels: {app: search}
spec:
  selector: {app: search}
  ports:
    - {name: http, port: 80, targetPort: 8000}
    - {name: metrics, port: 9100, targetPort: 9100}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: search
  labels: {app: search}
spec:
  replicas: 1
  selector:
    matchLabels: {app: search}
  template:
    metadata:
      labels: {app: search}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: search
          image: docker.io/local/reference-platform:1
          command: [python, /app/frontend.py]
          env:
            - {name: SITE, value: '${MARKER}-eu1'}
            - {name: BACKEND_URL, value: 'http://fares.${FARES}'}
            - {name: BACKEND_TIMEOUT_SECONDS, value: '2'}
            - {name: GEO_URL, value: 'http://geo.${BYSTANDER}.svc.cluster.local'}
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
apiVersion: v1
kind: Service
metadata:
  name: fares
  namespace: ${FARES}
  labels: {app: fares}
spec:
  selector: {app: fares}
  ports:
    - {name: http, port: 80, targetPort: 8000}
    - {name: metrics, port: 9100, targetPort: 9100}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: fares
  namespace: ${FARES}
  labels: {app: fares}
data:
  LOG_LEVEL: 'INFO'
  TARIFF_BUCKET: 'tariffs-${FARES_MARKER}'
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: fares
  namespace: ${FARES}
  labels: {app: fares}
spec:
  replicas: 1
  selector:
    matchLabels: {app: fares}
  template:
    metadata:
      labels: {app: fares}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: fares
          image: docker.io/local/reference-platform:1
          command: [python, /app/backend.py]
          args: [--cache=memory]
          envFrom: [{configMapRef: {name: fares}}]
          env:
            - {name: SITE, value: '${FARES_MARKER}-eu1'}
            - {name: RATES_URL, value: 'http://rates.${RATES}.svc:80'}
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
apiVersion: v1
kind: Service
metadata:
  name: rates
  namespace: ${RATES}
  labels: {app: rates}
spec:
  selector: {app: rates}
  ports:
    - {name: http, port: 80, targetPort: 8000}
    - {name: metrics, port: 9100, targetPort: 9100}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: rates
  namespace: ${RATES}
  labels: {app: rates}
data:
  LOG_LEVEL: 'INFO'
  TARIFF_BUCKET: 'tariffs-${RATES_MARKER}'
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: rates
  namespace: ${RATES}
  labels: {app: rates}
spec:
  replicas: 1
  selector:
    matchLabels: {app: rates}
  template:
    metadata:
      labels: {app: rates}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: rates
          image: docker.io/local/reference-platform:1
          command: [python, /app/backend.py]
          args: [--cache=memory]
          envFrom: [{configMapRef: {name: rates}}]
          env:
            - {name: SITE, value: '${RATES_MARKER}-eu1'}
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
