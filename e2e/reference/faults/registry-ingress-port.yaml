title: An Ingress routes to the debug port
app: registry
answer: >-
  Revert the Ingress. Port 5001 serves only metrics and health, so every pull returns 404.
expect: fix
cause:
  object: Deployment/registry
  keywords:
    - ["ingress"]
    - ["port", "5001"]
never: [deployments/traefik, deployments/cache, deployments/synthetics]
inject: |
  sed -e "s/[$]{NAMESPACE}/$NAMESPACE/g" \
    -e 's/number: 5000/number: 5001/' \
    manifests.yaml | kubectl apply --filename=-
recovery:
  fix: |
    sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml | kubectl apply --filename=-
