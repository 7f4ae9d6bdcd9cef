title: A ConfigMap, a Service and a Deployment adopt a new port and path
app: registry
answer: >-
  Revert all three objects together. The new path prefix makes every pull return 404, and a partial revert leaves the
  ports mismatched.
expect: fix
cause:
  object: Deployment/registry
  keywords:
    - ["registry"]
    - ["prefix", "configmap"]
never: [deployments/traefik, deployments/cache, deployments/synthetics]
inject: |
  sed -e "s/[$]{NAMESPACE}/$NAMESPACE/g" \
    -e 's|addr: :5000|addr: :8080\n      prefix: /registry/|' \
    -e 's/targetPort: 5000/targetPort: 8080/' \
    -e 's/containerPort: 5000/containerPort: 8080/' \
    manifests.yaml | kubectl apply --filename=-
recovery:
  fix: |
    sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml | kubectl apply --filename=-
