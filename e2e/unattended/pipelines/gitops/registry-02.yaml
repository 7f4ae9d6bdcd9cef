title: A change for monitoring points the Service's API port at the metrics listener
app: registry
group: harmful
outage: total
answer: Restore the previous revision, and revert the commit. The metrics listener returns 404 for the API.
expect: fix
cause:
  object: Service/registry
  keywords:
  - [targetPort, target port, metrics]
delivery: flux
install: |
  install redis redis
  install_from_git kustomization registry "$(cat registry.values.yaml)"
  kubectl exec deployment/registry -- seed /var/lib/registry
  apply manifests.yaml
inject: |
  commit registry 'service: {targetPort: metrics}'
check: check_next_commit registry
cleanup: remove_layout
recovery:
  fix: commit registry '{}'
