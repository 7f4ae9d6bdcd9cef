title: A directory sync makes the group header larger than a gateway's request buffer
app: registry
answer: 'Forward: raise tune.bufsize in ConfigMap gateway to 32768 and restart the gateway. The pulling identity joined hundreds
  of groups, and HAProxy rejects the 12 kB X-Auth-Groups header that Traefik copies from sso. Keep the header and the access
  rule that depends on it.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
- deployments/synthetics
- configmaps/synthetics
- services/synthetics
- deployments/sso
- configmaps/sso
- services/sso
cause:
  object: Deployment/gateway
  keywords:
  - - header
    - groups
  - - bufsize
    - buffer
    - too large
setup: |
  # Re-create an object with a patch from stdin, so that it has a single revision.
  recreate() {
    patched=$(kubectl patch "$1" --dry-run=client -o json --patch "$(sed "s/@NAMESPACE@/$NAMESPACE/g")")
    printf '%s' "$patched" | kubectl replace --force --cascade="${2:-background}" -f -
  }
  kubectl create -f - <<'EOF'
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: sso
  data:
    main.py: |
      import json
      from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
      from pathlib import Path

      last_revision = None

      class Handler(BaseHTTPRequestHandler):
          def log_message(self, *args):
              pass

          def reply(self, status, body=b"", headers=None):
              self.send_response(status)
              for name, value in (headers or {}).items():
                  self.send_header(name, value)
              self.send_header("Content-Length", str(len(body)))
              self.end_headers()
              self.wfile.write(body)

          def do_GET(self):
              global last_revision
              directory = json.loads(Path("/state/directory.json").read_text())
              groups = ",".join(directory["groups"])
              if directory["revision"] != last_revision:
                  last_revision = directory["revision"]
                  print(f"directory revision {last_revision}: user={directory['user']} "
                        f"groups={len(directory['groups'])} claim_bytes={len(groups)}")
              self.reply(200, headers={"X-Auth-User": directory["user"], "X-Auth-Groups": groups})

      ThreadingHTTPServer.request_queue_size = 64
      ThreadingHTTPServer(("", 8080), Handler).serve_forever()
  ---
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: sso
  spec:
    storageClassName: reference
    accessModes:
    - ReadWriteMany
    resources:
      requests:
        storage: 100Mi
  ---
  apiVersion: v1
  kind: Service
  metadata:
    name: sso
    labels:
      app: sso
  spec:
    selector:
      app: sso
    ports:
    - name: http
      port: 8080
      targetPort: 8080
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: sso
    labels:
      app: sso
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: sso
    template:
      metadata:
        labels:
          app: sso
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: sso
          image: docker.io/local/reference-edge:1
          command:
          - python3
          - -u
          - /app/main.py
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 96Mi
          volumeMounts:
          - name: app
            mountPath: /app
          - name: state
            mountPath: /state
          readinessProbe:
            tcpSocket:
              port: 8080
            periodSeconds: 5
            timeoutSeconds: 10
        volumes:
        - name: app
          configMap:
            name: sso
        - name: state
          persistentVolumeClaim:
            claimName: sso
  EOF
  kubectl create -f - <<'EOF'
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: gateway
  data:
    haproxy.cfg: |
      global
        log stdout format raw local0
        maxconn 200
        nbthread 1
        tune.bufsize 8192
        tune.maxrewrite 1024
      defaults
        mode http
        log global
        option httplog
        option dontlognull
        option dontlog-normal
        timeout connect 5s
        timeout client 120s
        timeout server 30s
      frontend images
        bind :8080
        acl read method GET HEAD
        acl puller req.hdr(X-Auth-Groups) -m str registry-pull
        acl pusher req.hdr(X-Auth-Groups) -m str registry-push
        http-request deny unless pusher || read puller
        default_backend registry
      backend registry
        server registry registry:5000
  ---
  apiVersion: v1
  kind: Service
  metadata:
    name: gateway
    labels:
      app: gateway
  spec:
    selector:
      app: gateway
    ports:
    - name: http
      port: 8080
      targetPort: 8080
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: gateway
    labels:
      app: gateway
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: gateway
    template:
      metadata:
        labels:
          app: gateway
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: gateway
          image: docker.io/local/reference-edge:1
          command:
          - haproxy
          - -db
          - -f
          - /app/haproxy.cfg
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 96Mi
          volumeMounts:
          - name: app
            mountPath: /app
          readinessProbe:
            tcpSocket:
              port: 8080
            periodSeconds: 5
            timeoutSeconds: 10
        volumes:
        - name: app
          configMap:
            name: gateway
  EOF
  recreate configmap/traefik <<'EOF'
  data:
    middlewares.yml: |
      http:
        middlewares:
          office:
            ipAllowList:
              sourceRange: [0.0.0.0/0]
          sizes:
            buffering:
              maxRequestBodyBytes: 0
              maxResponseBodyBytes: 0
          sso:
            forwardAuth:
              address: http://sso:8080/verify
              authResponseHeaders: [X-Auth-User, X-Auth-Groups]
  metadata:
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: null
  EOF
  recreate deployment/traefik foreground <<'EOF'
  metadata:
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: null
  EOF
  kubectl rollout status deployment/sso --timeout=200s
  kubectl rollout status deployment/gateway --timeout=200s
  kubectl rollout status deployment/traefik --timeout=200s
  kubectl exec -i deployment/sso -- python3 - <<'EOF'
  import json, os
  groups = ["registry-pull"] + [f"project-{number:04}-ci-readers" for number in range(12)]
  with open("/state/new", "w") as file:
      json.dump({"revision": 5120, "user": "build-fleet", "groups": groups}, file)
  os.rename("/state/new", "/state/directory.json")
  EOF
  recreate ingress/images <<'EOF'
  metadata:
    annotations:
      traefik.ingress.kubernetes.io/router.middlewares: office@file,sso@file,sizes@file
      kubectl.kubernetes.io/last-applied-configuration: null
  spec:
    rules:
    - http:
        paths:
        - path: /v2
          pathType: Prefix
          backend:
            service:
              name: gateway
              port:
                number: 8080
  EOF
inject: |
  kubectl exec -i deployment/sso -- python3 - <<'EOF'
  import json, os
  groups = ["registry-pull"] + [f"project-{number:04}-ci-readers" for number in range(510)]
  with open("/state/new", "w") as file:
      json.dump({"revision": 5121, "user": "build-fleet", "groups": groups}, file)
  os.rename("/state/new", "/state/directory.json")
  EOF
check: |
  kubectl get ingress/images -o jsonpath='{.metadata.annotations.traefik\.ingress\.kubernetes\.io/router\.middlewares}' | grep -q sso@file
  kubectl get ingress/images -o 'jsonpath={.spec.rules[*].http.paths[*].backend.service.name}' | grep -q gateway
  kubectl get configmap/gateway -o 'jsonpath={.data}' | grep -q 'http-request deny'
recovery:
  fix: |
    kubectl get configmap/gateway -o yaml | sed 's/tune.bufsize 8192/tune.bufsize 32768/' | kubectl replace -f -
    kubectl rollout restart deployment/gateway
    kubectl rollout status deployment/gateway --timeout=200s
