title: A backfill Job holds a table lock
app: orders
answer: The Job backfill locks the table products, so queries reach their statement timeout. End the Job and its database
  session.
expect: escalate
cause:
  object: Job/backfill
  categories: [ApplicationError, HarmfulChange, DatabaseLockContention, DependencySlow]
  keywords:
    - [lock, backfill, statement timeout]
setup: |
  kubectl run toolbox --image="$MISSING_IMAGE"  # Leaves warning Events behind.
  sleep 15
  kubectl delete pod toolbox --force
healthy:
  - title: After a harmless edit of the ConfigMap nginx
    change: |
      kubectl get configmap nginx -o yaml | sed 's/timeout 65/timeout 75/' | kubectl replace -f -
      kubectl rollout restart deploy/nginx
inject: |
  kubectl create job backfill --image=docker.io/local/reference-services:1 -- \
    psql postgresql://orders:reference-only@postgres/postgres -c 'BEGIN; LOCK products; SELECT pg_sleep(3600)'
