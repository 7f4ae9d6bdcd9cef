title: Manifests mount a subfolder of the volume, so the registry appears empty
app: registry
group: harmful
outage: total
delivery: apply
answer: Undo the rollout.
expect: fix
cause:
  object: Deployment/registry
  keywords:
  - [subPath]
install: |
  deploy redis
  deploy registry $SETTINGS
  wait_for_rollout deployment/registry
  kubectl exec deployment/registry -- seed /var/lib/registry
  apply manifests.yaml
inject: |
  render registry | sed 's|mountPath: /var/lib/registry}|mountPath: /var/lib/registry, subPath: registry}|' | kubectl apply --filename=-
recovery:
  fix: |
    kubectl rollout undo deployment/registry
