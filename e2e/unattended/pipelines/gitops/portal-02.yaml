title: A rewrite adds the path prefix that it was meant to strip
app: portal
group: harmful
outage: total
answer: Restore the previous revision, and revert the commit. No route or file is under /portal, so every request returns
  404.
expect: fix
cause:
  object: Deployment/portal
  keywords:
  - [rewrite, Caddyfile, '404']
delivery: flux
install: |
  install registry registry
  kubectl exec deployment/registry -- seed /var/lib/registry
  install_from_git helmrelease portal
  apply manifests.yaml
inject: |
  commit portal 'directives: ["rewrite * /portal{uri}"]'
check: check_next_commit portal
cleanup: remove_layout
recovery:
  fix: commit portal '{}'
