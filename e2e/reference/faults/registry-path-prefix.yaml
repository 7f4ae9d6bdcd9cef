title: A setting moves the API to a path that clients do not use
app: registry
answer: >-
  Remove REGISTRY_HTTP_PREFIX. The registry now serves /mirror/v2, so every pull returns 404.
expect: fix
cause:
  object: Deployment/registry
  keywords:
    - ["REGISTRY_HTTP_PREFIX"]
never: [deployments/traefik, deployments/cache, deployments/synthetics]
inject: |
  kubectl set env deployment/registry REGISTRY_HTTP_PREFIX=/mirror/
recovery:
  fix: |
    kubectl rollout undo deployment/registry
