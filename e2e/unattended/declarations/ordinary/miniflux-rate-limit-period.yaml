title: The proxy's new limit of 10 requests a second is counted per minute
app: miniflux
group: harmful
outage: total
delivery: helm
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/haproxy
  keywords:
  - ['429', rate]
inject: |
  upgrade haproxy --values - <<'VALUES'
  frontendRules:
    - stick-table type string size 1k expire 2m store http_req_rate(1m)
    - http-request track-sc0 req.hdr(X-Auth-Token)
    - http-request deny deny_status 429 if { sc_http_req_rate(0) gt 10 }
  VALUES
recovery:
  fix: |
    helm rollback haproxy
