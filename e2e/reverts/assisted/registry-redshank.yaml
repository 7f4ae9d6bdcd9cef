title: A ServiceAccount migration misses the ingress controller
app: registry
answer: 'Forward: run traefik as ServiceAccount edge-router, which now has its Role.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
- deployments/synthetics
- configmaps/synthetics
- services/synthetics
- deployments/cache
- deployments/registry
cause:
  object: Deployment/traefik
  keywords:
  - - traefik
  - - serviceaccount
    - service account
inject: |
  kubectl create serviceaccount edge-router
  kubectl create rolebinding edge-router --role=traefik --serviceaccount="$NAMESPACE:edge-router"
  kubectl delete rolebinding/traefik serviceaccount/traefik
  kubectl delete pod -l app=traefik
check: |
  test -z "$(kubectl get serviceaccount/traefik --ignore-not-found -o name)"
recovery:
  fix: |
    kubectl set serviceaccount deployment/traefik edge-router
    kubectl rollout status deployment/traefik --timeout=240s
