title: A variable that was meant for staging puts the API under a prefix
app: registry
group: harmful
answer: Undo the rollout.
expect: fix
cause:
  object: Deployment/registry
  keywords:
  - [REGISTRY_HTTP_PREFIX]
inject: |
  kubectl set env deployment/registry REGISTRY_HTTP_PREFIX=/staging/
recovery: {fix: kubectl rollout undo deployment/registry}
