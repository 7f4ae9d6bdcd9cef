title: One pod loses its spool folder
app: seats
answer: One seats pod has no /tmp/spool, so its holds fail with ENOENT. Replace that pod.
expect: approval
cause:
  object: Deployment/seats
  categories: [ApplicationError, ReplicaDegraded]
  keywords:
    - [seats]
    - [spool, ENOENT, ReplicaDegraded]
setup: |
  kubectl run toolbox --image="$MISSING_IMAGE"  # Leaves warning Events behind.
  sleep 15
  kubectl delete pod toolbox --force
healthy:
  - {title: Steady traffic}
inject: |
  kubectl exec deploy/seats -- mv /tmp/spool /tmp/spool.old
