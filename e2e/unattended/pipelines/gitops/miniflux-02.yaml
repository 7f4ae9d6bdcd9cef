title: A setting for a background worker is committed to the values of the web release
app: miniflux
group: harmful
outage: total
answer: Restore the previous revision, and revert the commit. Without the HTTP service the chart omits the probes, so the
  pods are Ready but do not listen.
expect: fix
cause:
  object: Deployment/miniflux
  keywords:
  - [DISABLE_HTTP_SERVICE]
delivery: flux
install: |
  install postgresql postgresql
  install_from_git helmrelease miniflux
  add_reader
  install haproxy haproxy
  apply manifests.yaml
inject: |
  commit miniflux 'config: {DISABLE_HTTP_SERVICE: 1}'
check: check_next_commit miniflux
cleanup: remove_layout
recovery:
  fix: commit miniflux '{}'
