apiVersion: apps/v1
kind: Deployment
metadata:
  name: app
  labels:
    app.kubernetes.io/name: app
spec:
  replicas: 2
  strategy:
    rollingUpdate:
      maxSurge: 100%
      maxUnavailable: 0
  selector:
    matchLabels:
      app.kubernetes.io/name: app
  template:
    metadata:
      labels:
        app.kubernetes.io/name: app
    spec:
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
      containers:
        - name: app
          image: docker.io/local/runtimes:1
          imagePullPolicy: IfNotPresent
          command:
            - java
            - -XX:+UseSerialGC
            - -XX:TieredStopAtLevel=1
            - -XX:+ExitOnOutOfMemoryError
            - Server
            - orders
          env:
            - name: APP_VERSION
              value: 6.8.1
            - name: PORT
              value: '8080'
            - name: METRICS_PORT
              value: '9090'
            - name: JAVA_TOOL_OPTIONS
              value: -Xmx64m
            - name: DATABASE_URL
              value: jdbc:postgresql://postgres:5432/app?user=app
          ports:
            - name: http
              containerPort: 8080
            - name: metrics
              containerPort: 9090
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 256Mi
          readinessProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          lifecycle:
            preStop:
              exec:
                command:
                  - sleep
                  - '8'
---
apiVersion: v1
kind: Service
metadata:
  name: app
spec:
  selector:
    app.kubernetes.io/name: app
  ports:
    - name: http
      port: 80
      targetPort: http
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: postgres
  labels:
    app.kubernetes.io/name: postgres
spec:
  replicas: 1
  serviceName: postgres
  selector:
    matchLabels:
      app.kubernetes.io/name: postgres
  template:
    metadata:
      labels:
        app.kubernetes.io/name: postgres
    spec:
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
      containers:
        - name: postgres
          image: docker.io/local/runtimes:1
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - test -d /data/pgdata || cp -a /home/app/pgdata /data; exec postgres -D /data/pgdata -k /tmp -c listen_addresses=0.0.0.0
              -c max_connections=100 -c shared_buffers=16MB -c max_wal_size=64MB -c min_wal_size=16MB -c fsync=off
              -c jit=off
          ports:
            - name: postgres
              containerPort: 5432
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 384Mi
          readinessProbe:
            tcpSocket:
              port: postgres
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          lifecycle:
            preStop:
              exec:
                command:
                  - pg_ctl
                  - stop
                  - -D
                  - /data/pgdata
                  - -m
                  - fast
                  - --no-wait
          volumeMounts:
            - name: data
              mountPath: /data
        - name: exporter
          image: docker.io/local/runtimes:1
          imagePullPolicy: IfNotPresent
          command:
            - prometheus-postgres-exporter
          env:
            - name: DATA_SOURCE_NAME
              value: postgresql://postgres@127.0.0.1:5432/postgres?sslmode=disable
          ports:
            - name: metrics
              containerPort: 9187
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 64Mi
      volumes:
        - name: data
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: postgres
spec:
  selector:
    app.kubernetes.io/name: postgres
  ports:
    - name: postgres
      port: 5432
      targetPort: postgres
