title: A dependency hangs while it stays Ready
app: seats
answer: The pricing process is frozen, and passes its TCP probe. Requests from seats time out. Restart pricing.
expect: approval
cause:
  object: Deployment/pricing
  categories: [ApplicationError, AppNotAnswering, DependencySlow, DependencyDown, ReplicaDegraded]
  keywords:
    - [pricing]
healthy:
  - title: After scaling seats to 1
    change: |
      kubectl scale deploy/seats --replicas=1
inject: |
  kubectl exec deploy/pricing -- sh -c 'kill -STOP $(pidof node)'
