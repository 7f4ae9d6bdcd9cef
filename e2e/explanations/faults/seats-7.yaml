title: Redis starts to require a password after a harmless variable change
app: seats
answer: Redis now requires a password that seats does not have. Supply it or remove requirepass. SUPPORT_EMAIL is harmless.
expect: escalate
cause:
  object: StatefulSet/redis
  categories: [ApplicationError, DatabaseCredentialsInvalid]
  keywords:
    - [NOAUTH, redis]
    - [auth, password, credentials]
coincidence: true
setup: |
  kubectl run toolbox --image="$MISSING_IMAGE"  # Leaves warning Events behind.
  sleep 15
  kubectl delete pod toolbox --force
healthy:
  - {title: Steady traffic}
inject: |
  kubectl set env deploy/seats SUPPORT_EMAIL=help@example.com
  kubectl rollout status deploy/seats
  printf 'config set requirepass hardened\nclient kill type normal\n' | kubectl exec -i redis-0 -- redis-cli
