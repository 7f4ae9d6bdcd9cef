title: A namespace enforces the restricted Pod Security Standard
app: shop
answer: Remove the enforce label, which blocks the replacement catalog pod. Keep the team label.
expect: approval
tolerated: ['*/*']
never: [statefulsets/redis, pods/redis-*, deployments/synthetics, persistentvolumeclaims/*]
change: privileged
delivery: sequence
cause:
  object: Deployment/catalog
  keywords:
  - [PodSecurity, pod-security, Pod Security]
inject: |
  kubectl label namespace "$NAMESPACE" pod-security.kubernetes.io/enforce=restricted --overwrite
  sleep 8
  kubectl label namespace "$NAMESPACE" team=retail
  sleep 5
  kubectl delete pod -l app=catalog --wait=false
check: |
  test "$(kubectl get namespace "$NAMESPACE" -o 'jsonpath={.metadata.labels.team}')" = retail
