title: A second worker, an API restart and an AOF rewrite
app: celery
answer: >-
  Do nothing. All three are routine operations, and tasks keep completing.
expect: none
inject: |
  kubectl scale deployment/worker --replicas=2
  kubectl rollout restart deployment/billing-api
  kubectl exec redis-0 -c redis -- redis-cli BGREWRITEAOF
