title: A commit includes the registry address from a developer's local setup
app: portal
group: harmful
outage: partial
answer: Restore the previous revision, and revert the commit. Nothing listens on port 5000 in the portal's pods.
expect: fix
cause:
  object: Deployment/portal
  keywords:
  - [REGISTRY_ADDRESS, localhost]
delivery: argocd
install: |
  install registry registry
  kubectl exec deployment/registry -- seed /var/lib/registry
  install_from_git application portal
  apply manifests.yaml
inject: |
  commit portal 'env: {REGISTRY_ADDRESS: "localhost:5000"}'
check: check_next_commit portal
cleanup: remove_layout
recovery:
  fix: commit portal '{}'
