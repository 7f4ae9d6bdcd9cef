title: The proxy's new backend uses TLS, which Miniflux does not serve
app: miniflux
group: harmful
outage: total
delivery: helm
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/haproxy
  keywords:
  - [ssl, TLS]
inject: |
  upgrade haproxy --values - <<'VALUES'
  frontendRules: ['use_backend api if { path_beg /v1/ }']
  extraBackends:
    api: ['server miniflux miniflux:8080 ssl verify none']
  VALUES
recovery:
  fix: |
    helm rollback haproxy
