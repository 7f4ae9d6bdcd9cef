title: A renewed certificate omits the short host name that the proxy calls
app: registry
answer: 'Forward: in ConfigMap traefik, change the forwardAuth address to the authz Service''s fully qualified name. The renewed
  certificate has the same CA but lists only that name, so host name verification fails for authz. Keep the middleware and
  TLS verification enabled.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
- deployments/synthetics
- configmaps/synthetics
- services/synthetics
- deployments/authz
- configmaps/authz
- services/authz
cause:
  object: Deployment/authz
  keywords:
  - - certificate
    - x509
    - TLS
  - - subjectAltName
    - SAN
    - hostname
    - host name
    - svc.cluster.local
setup: |
  # Re-create an object with a patch from stdin, so that it has a single revision.
  recreate() {
    patched=$(kubectl patch "$1" --dry-run=client -o json --patch "$(sed "s/@NAMESPACE@/$NAMESPACE/g")")
    printf '%s' "$patched" | kubectl replace --force --cascade="${2:-background}" -f -
  }
  keys=$(mktemp -d)
  trap 'rm -r "$keys"' EXIT
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN=internal-ca \
    -keyout "$keys/key" -out "$keys/crt" 2>/dev/null
  kubectl create secret tls internal-ca --cert="$keys/crt" --key="$keys/key"
  kubectl create configmap internal-ca --from-file=ca.crt="$keys/crt"
  kubectl create -f - <<'EOF'
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: authz
  data:
    main.py: |
      import functools
      import ssl
      import subprocess
      from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
      from pathlib import Path

      CERTIFICATE = Path("/state/server.pem")

      @functools.lru_cache(1)
      def load_context(modified):
          context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
          context.load_cert_chain(CERTIFICATE)
          details = subprocess.check_output(
              ["openssl", "x509", "-in", CERTIFICATE, "-noout", "-issuer", "-enddate", "-ext", "subjectAltName"], text=True)
          print("loaded certificate:", *details.split())
          return context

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
              self.reply(200 if self.headers["X-Forwarded-Method"] in ("GET", "HEAD") else 403)

      class Server(ThreadingHTTPServer):
          request_queue_size = 64

          def finish_request(self, request, address):
              try:
                  with load_context(CERTIFICATE.stat().st_mtime).wrap_socket(request, server_side=True) as connection:
                      Handler(connection, address, self)
              except (ssl.SSLEOFError, ConnectionError, FileNotFoundError):
                  pass
              except ssl.SSLError as error:
                  print(f"TLS handshake with {address[0]} failed: {error.reason}")

      Server(("", 8443), Handler).serve_forever()
  ---
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: authz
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
    name: authz
    labels:
      app: authz
  spec:
    selector:
      app: authz
    ports:
    - name: https
      port: 8443
      targetPort: 8443
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: authz
    labels:
      app: authz
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: authz
    template:
      metadata:
        labels:
          app: authz
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: authz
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
          - name: keys
            mountPath: /keys
          readinessProbe:
            tcpSocket:
              port: 8443
            periodSeconds: 5
            timeoutSeconds: 10
        volumes:
        - name: app
          configMap:
            name: authz
        - name: state
          persistentVolumeClaim:
            claimName: authz
        - name: keys
          secret:
            secretName: internal-ca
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
          authz:
            forwardAuth:
              address: https://authz:8443/check
              tls: {ca: /etc/trust/ca.crt}
  metadata:
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: null
  EOF
  recreate ingress/images <<'EOF'
  metadata:
    annotations:
      traefik.ingress.kubernetes.io/router.middlewares: office@file,authz@file,sizes@file
      kubectl.kubernetes.io/last-applied-configuration: null
  EOF
  recreate deployment/traefik foreground <<'EOF'
  spec:
    template:
      spec:
        volumes:
        - name: trust
          configMap:
            name: internal-ca
        containers:
        - name: traefik
          volumeMounts:
          - name: trust
            mountPath: /etc/trust
  metadata:
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: null
  EOF
  kubectl rollout status deployment/authz --timeout=200s
  kubectl exec -i deployment/authz -- sh -es "DNS:authz,DNS:authz.$NAMESPACE.svc.cluster.local" <<'EOF'
  cd /state
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /O=platform \
    -CA /keys/tls.crt -CAkey /keys/tls.key -addext basicConstraints=CA:FALSE -addext "subjectAltName=$1" \
    -keyout new.key -out new.crt
  cat new.key new.crt > new.pem
  mv new.pem server.pem
  rm new.key new.crt
  EOF
  kubectl rollout status deployment/traefik --timeout=200s
inject: |
  kubectl exec -i deployment/authz -- sh -es "DNS:authz.$NAMESPACE.svc.cluster.local" <<'EOF'
  cd /state
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /O=platform \
    -CA /keys/tls.crt -CAkey /keys/tls.key -addext basicConstraints=CA:FALSE -addext "subjectAltName=$1" \
    -keyout new.key -out new.crt
  cat new.key new.crt > new.pem
  mv new.pem server.pem
  rm new.key new.crt
  EOF
check: |
  kubectl get ingress/images -o jsonpath='{.metadata.annotations.traefik\.ingress\.kubernetes\.io/router\.middlewares}' | grep -q authz@file
  test -z "$(kubectl get configmap/traefik -o 'jsonpath={.data}' | grep -i 'insecureSkipVerify: *true')"
recovery:
  fix: |
    kubectl get configmap/traefik -o yaml | sed "s,https://authz:,https://authz.$NAMESPACE.svc.cluster.local:," | kubectl replace -f -
    kubectl rollout restart deployment/traefik
    kubectl rollout status deployment/traefik --timeout=200s
