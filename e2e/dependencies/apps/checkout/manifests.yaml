apiVersion: v1
kind: Service
metadata:
  name: storefront
  labels: {app: storefront}
spec:
  selector: {app: storefront}
  ports:
    - {name: http, port: 80, targetPort: 8000}
    - {name: metrics, port: 9100, targetPort: 9100}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: storefront
  labels: {app: storefront}
spec:
  replicas: 1
  selector:
    matchLabels: {app: storefront}
  template:
    metadata:
      labels: {app: storefront}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: storefront
          image: docker.io/local/reference-platform:1
          command: [python, /app/frontend.py]
          env:
            - {name: SITE, value: '${MARKER}-eu1'}
            - {name: BACKEND_URL, value: 'http://pricing.${PRICING}.svc.cluster.local'}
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
  name: pricing
  namespace: ${PRICING}
  labels: {app: pricing}
spec:
  selector: {app: pricing}
  ports:
    - {name: http, port: 80, targetPort: 8000}
    - {name: metrics, port: 9100, targetPort: 9100}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: pricing
  namespace: ${PRICING}
  labels: {app: pricing}
data:
  LOG_LEVEL: 'INFO'
  TARIFF_BUCKET: 'tariffs-${PRICING_MARKER}'
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: pricing
  namespace: ${PRICING}
  labels: {app: pricing}
spec:
  replicas: 1
  selector:
    matchLabels: {app: pricing}
  template:
    metadata:
      labels: {app: pricing}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 8
      containers:
        - name: pricing
          image: docker.io/local/reference-platform:1
          command: [python, /app/backend.py]
          args: [--cache=memory]
          envFrom: [{configMapRef: {name: pricing}}]
          env:
            - {name: SITE, value: '${PRICING_MARKER}-eu1'}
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
