title: An access review removes a permission that Traefik needs
app: registry
answer: Restore the EndpointSlice rule of Role traefik and keep the later label. The replacement pod cannot load routes.
expect: approval
tolerated: ['*/*']
never: [deployments/cache, deployments/synthetics, persistentvolumeclaims/*]
change: privileged
delivery: sequence
cause:
  object: Deployment/traefik
  keywords:
  - [Role, RBAC, forbidden]
inject: |
  kubectl patch role traefik --type json -p '[{"op": "remove", "path": "/rules/1"}]'
  sleep 10
  kubectl label role/traefik reviewed=q3
  sleep 5
  kubectl delete pod -l app=traefik --wait=false
check: |
  test "$(kubectl get role/traefik -o 'jsonpath={.metadata.labels.reviewed}')" = q3
