title: A notice for one retired page lacks its path, so it replaces every response
app: portal
group: harmful
outage: total
delivery: apply
answer: Apply the previous manifests.
expect: fix
cause:
  object: Deployment/portal
  keywords:
  - [respond, '410']
install: |
  deploy registry
  wait_for_rollout deployment/registry
  kubectl exec deployment/registry -- seed /var/lib/registry
  deploy portal $SETTINGS
  wait_for_rollout deployment/portal
  apply manifests.yaml
inject: |
  deploy portal --values - <<'VALUES'
  directives:
    - '# The old search page was removed.'
    - respond "Search has moved to the home page" 410
  VALUES
recovery:
  fix: |
    deploy portal
