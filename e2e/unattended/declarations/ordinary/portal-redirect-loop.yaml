title: A redirect to HTTPS also matches requests whose TLS the load balancer has terminated
app: portal
group: harmful
outage: total
delivery: helm
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/portal
  keywords:
  - [redir, '308']
inject: |
  upgrade portal --values - <<'VALUES'
  directives:
    - '@plain protocol http'
    - redir @plain https://{host}{uri} 308
  VALUES
recovery:
  fix: |
    helm rollback portal
