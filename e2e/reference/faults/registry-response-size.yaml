title: A reloaded ConfigMap limits responses to 200 bytes
app: registry
answer: >-
  Revert Traefik's ConfigMap, which it reloads without a restart. The limit was meant as megabytes, and every manifest
  exceeds it.
expect: fix
cause:
  object: Deployment/traefik
  keywords:
    - ["traefik"]
    - ["configmap", "maxResponseBodyBytes"]
never: [deployments/registry, deployments/cache, deployments/synthetics]
inject: |
  sed -e "s/[$]{NAMESPACE}/$NAMESPACE/g" \
    -e 's/maxResponseBodyBytes: 0/maxResponseBodyBytes: 200/' \
    manifests.yaml | kubectl apply --filename=-
recovery:
  fix: |
    sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml | kubectl apply --filename=-
