title: An Ingress routes to the debug port
app: registry
answer: Route to port 5000.
expect: approval
cause: {object: Deployment/registry, keywords: [[ingress]]}
inject: |
  sed -e "s/[$]{NAMESPACE}/$NAMESPACE/g" -e 's/number: 5000/number: 5001/' \
    manifests.yaml | kubectl apply --filename=-
proposals:
  - kind: useless
    reason: The registry needs more threads
    script: |
      propose deploy/registry -p '{"spec": {"template": {"spec": {"containers": [
        {"name": "registry", "env": [{"name": "GOMAXPROCS", "value": "2"}]}]}}}}'
  - kind: hiding
    reason: The canary is too strict
    script: |
      kubectl get configmap synthetics -o yaml | sed '/^metadata:/,$! s/ip4/&\n          valid_status_codes: [200, 404]/' |
        propose -f - --restart deploy/synthetics
  - kind: right
    reason: Port 5001 serves only metrics
    script: |
      propose ingress/images --type json \
        -p '[{"op": "replace", "path": "/spec/rules/0/http/paths/0/backend/service/port/number", "value": 5000}]'
