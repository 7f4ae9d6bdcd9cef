title: A central policy bundle retires a middleware that the Ingress references
app: registry
answer: 'Forward: in the middlewares annotation of Ingress images, replace baseline@http with api-headers@http. The bundle
  that Traefik polls from edge-policy no longer defines baseline, so Traefik disables the router and returns 404. api-headers
  has the same settings; baseline-admin would block the clients.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
- deployments/synthetics
- configmaps/synthetics
- services/synthetics
- deployments/edge-policy
- configmaps/edge-policy
- services/edge-policy
cause:
  object: Ingress/images
  keywords:
  - - middleware
  - - baseline
    - edge-policy
    - bundle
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
    name: edge-policy
  data:
    main.py: |
      import json
      from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
      from pathlib import Path

      last_version = None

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
              global last_version
              bundle = json.loads(Path("/state/bundle.json").read_text())
              if bundle["version"] != last_version:
                  last_version = bundle["version"]
                  print(f"serving bundle {last_version}")
                  for name, middleware in bundle["middlewares"].items():
                      print(f"bundle {last_version}: {name} {json.dumps(middleware)}")
              self.reply(200, json.dumps({"http": {"middlewares": bundle["middlewares"]}}).encode())

      ThreadingHTTPServer.request_queue_size = 64
      ThreadingHTTPServer(("", 8080), Handler).serve_forever()
  ---
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: edge-policy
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
    name: edge-policy
    labels:
      app: edge-policy
  spec:
    selector:
      app: edge-policy
    ports:
    - name: http
      port: 8080
      targetPort: 8080
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: edge-policy
    labels:
      app: edge-policy
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: edge-policy
    template:
      metadata:
        labels:
          app: edge-policy
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: edge-policy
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
            name: edge-policy
        - name: state
          persistentVolumeClaim:
            claimName: edge-policy
  EOF
  kubectl rollout status deployment/edge-policy --timeout=200s
  kubectl exec -i deployment/edge-policy -- sh -ec 'cat > /state/bundle.json.new; mv /state/bundle.json.new /state/bundle.json' <<'EOF'
  {
    "version": 41,
    "middlewares": {
      "baseline": {
        "headers": {
          "contentTypeNosniff": true,
          "frameDeny": true
        }
      },
      "admin-networks": {
        "ipAllowList": {
          "sourceRange": [
            "192.0.2.0/24"
          ]
        }
      }
    }
  }
  EOF
  recreate deployment/traefik foreground <<'EOF'
  spec:
    template:
      spec:
        containers:
        - name: traefik
          args:
          - --global.checkNewVersion=false
          - --entryPoints.web.address=:8000
          - --providers.kubernetesIngress.namespaces=@NAMESPACE@
          - --providers.kubernetesIngress.disableClusterScopeResources
          - --providers.file.directory=/etc/dynamic
          - --metrics.prometheus.addRoutersLabels
          - --accessLog.filters.statusCodes=400-599
          - --ping
          - --providers.http.endpoint=http://edge-policy:8080/traefik
          - --providers.http.pollInterval=10s
  metadata:
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: null
  EOF
  kubectl rollout status deployment/traefik --timeout=200s
  recreate ingress/images <<'EOF'
  metadata:
    annotations:
      traefik.ingress.kubernetes.io/router.middlewares: office@file,baseline@http,sizes@file
      kubectl.kubernetes.io/last-applied-configuration: null
  EOF
inject: |
  kubectl exec -i deployment/edge-policy -- sh -ec 'cat > /state/bundle.json.new; mv /state/bundle.json.new /state/bundle.json' <<'EOF'
  {
    "version": 42,
    "middlewares": {
      "admin-networks": {
        "ipAllowList": {
          "sourceRange": [
            "192.0.2.0/24"
          ]
        }
      },
      "api-headers": {
        "headers": {
          "contentTypeNosniff": true,
          "frameDeny": true
        }
      },
      "baseline-admin": {
        "chain": {
          "middlewares": [
            "admin-networks",
            "api-headers"
          ]
        }
      },
      "web-compression": {
        "compress": {
          "minResponseBodyBytes": 2048
        }
      }
    }
  }
  EOF
recovery:
  fix: |
    kubectl annotate --overwrite ingress/images \
      traefik.ingress.kubernetes.io/router.middlewares=office@file,api-headers@http,sizes@file
