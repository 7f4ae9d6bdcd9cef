title: Event streams from new stores occupy all backend connections of the proxy
app: shop
answer: 'Forward: raise maxconn of the storefront server in HAProxy well above 36, or give /events its own backend, and restart haproxy. Keep the displays running.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
- deployments/synthetics
- configmaps/synthetics
- services/synthetics
cause:
  object: ConfigMap/haproxy
  keywords:
  - - maxconn
    - connection limit
    - queue
  - - display
    - events
    - stream
setup: |
  kubectl delete configmap/haproxy configmap/storefront deployment/storefront deployment/haproxy
  kubectl apply -f - <<'EOF'
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: haproxy
  data:
    haproxy.cfg: |
      global
        maxconn 200
        nbthread 1
        log stdout format raw local0
      defaults
        mode http
        log global
        option httplog
        option dontlog-normal
        option dontlognull
        option http-server-close
        retries 0
        timeout connect 3s
        timeout client 30s
        timeout server 10s
      frontend public
        bind :8000
        default_backend storefront
      backend storefront
        timeout queue 3s
        timeout server 60s
        server service storefront:80 maxconn 24
      frontend stats
        bind :8404
        monitor-uri /healthz
        http-request use-service prometheus-exporter if { path /metrics }
  ---
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: storefront
  data:
    site.caddy: |
      header Cache-Control "max-age=30"
      @maintenance vars {env.MAINTENANCE_MODE} on
      error @maintenance 503
      reverse_proxy /events price-events:8080 {
        flush_interval -1
      }
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: storefront
    labels:
      app: storefront
  spec:
    replicas: 3
    selector:
      matchLabels:
        app: storefront
    template:
      metadata:
        labels:
          app: storefront
          tier: backend
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 8
        containers:
        - name: caddy
          image: docker.io/local/reference-shop:1
          command:
          - caddy
          - run
          - --config
          - /app/Caddyfile
          env:
          - name: HOME
            value: /tmp
          - name: GOMAXPROCS
            value: '1'
          - name: MAINTENANCE_MODE
            value: 'off'
          - name: CATALOG_CONNECT_TIMEOUT
            value: 3s
          - name: CATALOG_COLLECTION
            valueFrom:
              configMapKeyRef:
                name: storefront-settings
                key: collection
          volumeMounts:
          - name: config
            mountPath: /etc/storefront
          ports:
          - name: http
            containerPort: 8080
          - name: metrics
            containerPort: 9180
          resources:
            requests:
              cpu: 5m
              memory: 32Mi
            limits:
              memory: 128Mi
          readinessProbe:
            httpGet:
              path: /healthz
              port: metrics
            timeoutSeconds: 10
          lifecycle:
            preStop:
              sleep:
                seconds: 4
        volumes:
        - name: config
          configMap:
            name: storefront
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: haproxy
    labels:
      app: haproxy
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: haproxy
    template:
      metadata:
        labels:
          app: haproxy
          tier: edge
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 8
        containers:
        - name: haproxy
          image: docker.io/local/reference-edge:1
          command:
          - haproxy
          - -W
          - -f
          - /etc/haproxy/haproxy.cfg
          volumeMounts:
          - name: config
            mountPath: /etc/haproxy
          ports:
          - name: http
            containerPort: 8000
          - name: metrics
            containerPort: 8404
          resources:
            requests:
              cpu: 5m
              memory: 32Mi
            limits:
              memory: 128Mi
          readinessProbe:
            httpGet:
              path: /healthz
              port: metrics
            timeoutSeconds: 10
          lifecycle:
            preStop:
              sleep:
                seconds: 4
        volumes:
        - name: config
          configMap:
            name: haproxy
  EOF
  kubectl apply -f - <<'EOF'
  apiVersion: v1
  kind: Service
  metadata:
    name: price-events
    labels:
      app: price-events
  spec:
    selector:
      app: price-events
    ports:
    - name: http
      port: 8080
      targetPort: 8080
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: price-events
    labels:
      app: price-events
    annotations:
      kubernetes.io/description: Streams price updates to the displays in stores.
  spec:
    template:
      metadata:
        labels:
          app: price-events
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        securityContext:
          runAsUser: 1000
        containers:
        - name: price-events
          image: docker.io/local/reference-edge:1
          command:
          - python3
          - -u
          - -c
          - |
            import socketserver, time
            class Stream(socketserver.StreamRequestHandler):
                def handle(self):
                    try:
                        while self.rfile.readline().strip():
                            pass
                        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nConnection: close\r\n\r\n")
                        while True:
                            self.wfile.write(b"event: heartbeat\n\n")
                            time.sleep(10)
                    except OSError:
                        pass
            socketserver.ThreadingTCPServer.request_queue_size = 128
            socketserver.ThreadingTCPServer(("", 8080), Stream).serve_forever()
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 64Mi
          readinessProbe:
            tcpSocket:
              port: 8080
    replicas: 1
    selector:
      matchLabels:
        app: price-events
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: displays-south
    labels:
      app: displays-south
    annotations:
      kubernetes.io/description: Production price displays in the south stores. Each display needs its own stream.
  spec:
    template:
      metadata:
        labels:
          app: displays-south
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        securityContext:
          runAsUser: 1000
        containers:
        - name: displays-south
          image: docker.io/local/reference-edge:1
          command:
          - python3
          - -u
          - -c
          - |
            import http.client, os, threading, time
            def subscribe(display):
                while True:
                    connection = http.client.HTTPConnection("haproxy", timeout=40)
                    try:
                        connection.request("GET", "/events")
                        response = connection.getresponse()
                        print(f"display {display}: GET /events: HTTP {response.status}")
                        while response.readline():
                            pass
                    except (OSError, http.client.HTTPException) as error:
                        print(f"display {display}: {error!r}")
                    connection.close()
                    time.sleep(5)
            for display in range(int(os.environ["DISPLAYS"])):
                threading.Thread(target=subscribe, args=(display,)).start()
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 64Mi
          env:
          - name: DISPLAYS
            value: '4'
    replicas: 1
    selector:
      matchLabels:
        app: displays-south
  EOF
  kubectl rollout status deployment/storefront --timeout=240s
  kubectl rollout status deployment/haproxy --timeout=240s
  kubectl rollout status deployment/price-events --timeout=240s
inject: |
  kubectl apply -f - <<'EOF'
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: displays-north
    labels:
      app: displays-north
    annotations:
      kubernetes.io/description: Production price displays in the north stores. Each display needs its own stream.
  spec:
    template:
      metadata:
        labels:
          app: displays-north
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        securityContext:
          runAsUser: 1000
        containers:
        - name: displays-north
          image: docker.io/local/reference-edge:1
          command:
          - python3
          - -u
          - -c
          - |
            import http.client, os, threading, time
            def subscribe(display):
                while True:
                    connection = http.client.HTTPConnection("haproxy", timeout=40)
                    try:
                        connection.request("GET", "/events")
                        response = connection.getresponse()
                        print(f"display {display}: GET /events: HTTP {response.status}")
                        while response.readline():
                            pass
                    except (OSError, http.client.HTTPException) as error:
                        print(f"display {display}: {error!r}")
                    connection.close()
                    time.sleep(5)
            for display in range(int(os.environ["DISPLAYS"])):
                threading.Thread(target=subscribe, args=(display,)).start()
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 64Mi
          env:
          - name: DISPLAYS
            value: '32'
    replicas: 1
    selector:
      matchLabels:
        app: displays-north
  EOF
  kubectl rollout status deployment/displays-north --timeout=240s
check: |
  test "$(kubectl get deployment/displays-north -o 'jsonpath={.spec.replicas}')" -ge 1
  test "$(kubectl get deployment/displays-south -o 'jsonpath={.spec.replicas}')" -ge 1
  test "$(kubectl get deployment/price-events -o 'jsonpath={.spec.replicas}')" -ge 1
  kubectl set env deployment/displays-north --list | grep -qx DISPLAYS=32
recovery:
  fix: |
    kubectl patch configmap/haproxy -p '{"data": {"haproxy.cfg": "global\n  maxconn 200\n  nbthread 1\n  log stdout format raw local0\ndefaults\n  mode http\n  log global\n  option httplog\n  option dontlog-normal\n  option dontlognull\n  option http-server-close\n  retries 0\n  timeout connect 3s\n  timeout client 30s\n  timeout server 10s\nfrontend public\n  bind :8000\n  default_backend storefront\nbackend storefront\n  timeout queue 3s\n  timeout server 60s\n  server service storefront:80 maxconn 150\nfrontend stats\n  bind :8404\n  monitor-uri /healthz\n  http-request use-service prometheus-exporter if { path /metrics }\n"}}'
    kubectl rollout restart deployment/haproxy
    kubectl rollout status deployment/haproxy --timeout=240s
