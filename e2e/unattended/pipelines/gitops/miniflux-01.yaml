title: The polling frequency has a unit, but Miniflux expects a number of minutes
app: miniflux
group: harmful
outage: total
answer: Restore the previous revision, and revert the commit. Miniflux exits while it parses POLLING_FREQUENCY. The version
  and the schema are unchanged.
expect: fix
cause:
  object: Deployment/miniflux
  keywords:
  - [POLLING_FREQUENCY]
delivery: argocd
install: |
  install postgresql postgresql
  install_from_git application miniflux "$(cat single.values.yaml)"
  add_reader
  install haproxy haproxy
  apply manifests.yaml
inject: |
  commit miniflux 'config: {POLLING_FREQUENCY: 30m}'
check: check_next_commit miniflux
cleanup: remove_layout
recovery:
  fix: commit miniflux '{}'
