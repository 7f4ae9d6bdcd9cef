title: A rate limit per minute is set as if it were per second
app: notify
answer: >-
  The ConfigMap's RATE_LIMIT_PER_MINUTE falls from 900 to 20, and the dispatcher is restarted to load it. Revert the
  edit.
group: workers
expect: fix
cause: {object: Deployment/dispatcher, keywords: [[dispatcher]]}
change: edit
values: {QUEUE: push, DIGEST_QUEUE: push-summary}
inject: |
  kubectl patch configmap dispatcher -p '{"data": {"RATE_LIMIT_PER_MINUTE": "20"}}'
  kubectl rollout restart deploy/dispatcher
recovery:
  fix: |
    kubectl patch configmap dispatcher -p '{"data": {"RATE_LIMIT_PER_MINUTE": "900"}}'
    kubectl rollout restart deploy/dispatcher
