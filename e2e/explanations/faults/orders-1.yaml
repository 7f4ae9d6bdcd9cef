title: A release reads a column that no migration added
app: orders
answer: Release 1.1 of orders selects the missing column shipped_at, so order look-ups fail. Roll it back.
expect: approval
cause:
  object: Deployment/orders
  categories: [HarmfulChange, ConfigurationChanged, ApplicationError, CrashAfterRollout]
  keywords:
    - [orders]
    - [shipped_at, revision, release, rollout]
releases:
  services:1.1: |
    RUN sed -i 's/id, placed/id, shipped_at/' /app/orders
setup: |
  kubectl run toolbox --image="$MISSING_IMAGE"  # Leaves warning Events behind.
  sleep 15
  kubectl delete pod toolbox --force
healthy:
  - {title: Steady traffic}
  - title: After scaling orders to 3
    change: |
      kubectl scale deploy/orders --replicas=3
inject: |
  kubectl set image deploy/orders orders=docker.io/local/reference-services:1.1
