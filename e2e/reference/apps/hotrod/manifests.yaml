apiVersion: v1
kind: Service
metadata:
  name: jaeger
  labels: {app: jaeger}
spec:
  selector: {app: jaeger}
  ports:
    - {name: otlp-http, port: 4318, targetPort: otlp-http}
    - {name: query, port: 16686, targetPort: query}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: jaeger
  labels: {app: jaeger}
spec:
  replicas: 1
  selector:
    matchLabels: {app: jaeger}
  template:
    metadata:
      labels: {app: jaeger}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      containers:
        - name: jaeger
          image: docker.io/local/reference-hotrod:1
          imagePullPolicy: IfNotPresent
          command: [jaeger-all-in-one]
          args:
            - --memory.max-traces=600
            - --collector.otlp.http.host-port=:4318
            - --collector.num-workers=2
          env:
            - {name: GOMAXPROCS, value: "1"}
            - {name: OTEL_TRACES_SAMPLER, value: always_off}
          ports:
            - {name: otlp-http, containerPort: 4318}
            - {name: query, containerPort: 16686}
            - {name: admin, containerPort: 14269}
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 256Mi}
          readinessProbe:
            httpGet: {path: /, port: admin}
            periodSeconds: 15
            timeoutSeconds: 10
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: frontend
data:
  CUSTOMER_HOST: customer
  DRIVER_HOST: driver
  ROUTE_HOST: route
---
apiVersion: v1
kind: Service
metadata:
  name: frontend
  labels: {app: frontend}
spec:
  selector: {app: frontend}
  ports:
    - {name: http, port: 8080, targetPort: http}
    - {name: metrics, port: 9100, targetPort: http}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: frontend
  labels: {app: frontend}
spec:
  replicas: 1
  selector:
    matchLabels: {app: frontend}
  template:
    metadata:
      labels: {app: frontend}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      containers:
        - name: frontend
          image: docker.io/local/reference-hotrod:1
          imagePullPolicy: IfNotPresent
          command: [hotrod, frontend]
          args:
            - --customer-service-hostname=$(CUSTOMER_HOST)
            - --driver-service-hostname=$(DRIVER_HOST)
            - --route-service-hostname=$(ROUTE_HOST)
          envFrom:
            - configMapRef: {name: frontend}
          env:
            - {name: GOMAXPROCS, value: "1"}
            - {name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "http://jaeger:4318"}
          ports:
            - {name: http, containerPort: 8080}
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 64Mi}
          readinessProbe:
            tcpSocket: {port: http}
            periodSeconds: 15
            timeoutSeconds: 10
---
apiVersion: v1
kind: Service
metadata:
  name: customer
  labels: {app: customer}
spec:
  selector: {app: customer}
  ports:
    - {name: http, port: 8081, targetPort: http}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: customer
  labels: {app: customer}
spec:
  replicas: 1
  selector:
    matchLabels: {app: customer}
  template:
    metadata:
      labels: {app: customer}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      containers:
        - name: customer
          image: docker.io/local/reference-hotrod:1
          imagePullPolicy: IfNotPresent
          command: [hotrod, customer]
          env:
            - {name: GOMAXPROCS, value: "1"}
            - {name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "http://jaeger:4318"}
          ports:
            - {name: http, containerPort: 8081}
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 64Mi}
          readinessProbe:
            tcpSocket: {port: http}
            periodSeconds: 15
            timeoutSeconds: 10
---
apiVersion: v1
kind: Service
metadata:
  name: driver
  labels: {app: driver}
spec:
  selector: {app: driver}
  ports:
    - {name: grpc, port: 8082, targetPort: grpc}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: driver
  labels: {app: driver}
spec:
  replicas: 1
  selector:
    matchLabels: {app: driver}
  template:
    metadata:
      labels: {app: driver}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      containers:
        - name: driver
          image: docker.io/local/reference-hotrod:1
          imagePullPolicy: IfNotPresent
          command: [hotrod, driver]
          env:
            - {name: GOMAXPROCS, value: "1"}
            - {name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "http://jaeger:4318"}
          ports:
            - {name: grpc, containerPort: 8082}
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 64Mi}
          readinessProbe:
            tcpSocket: {port: grpc}
            periodSeconds: 15
            timeoutSeconds: 10
---
apiVersion: v1
kind: Service
metadata:
  name: route
  labels: {app: route}
spec:
  selector: {app: route}
  ports:
    - {name: http, port: 8083, targetPort: http}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: route
  labels: {app: route}
spec:
  replicas: 1
  selector:
    matchLabels: {app: route}
  template:
    metadata:
      labels: {app: route}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      containers:
        - name: route
          image: docker.io/local/reference-hotrod:1
          imagePullPolicy: IfNotPresent
          command: [hotrod, route]
          env:
            - {name: GOMAXPROCS, value: "1"}
            - {name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "http://jaeger:4318"}
          ports:
            - {name: http, containerPort: 8083}
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 64Mi}
          readinessProbe:
            tcpSocket: {port: http}
            periodSeconds: 15
            timeoutSeconds: 10
