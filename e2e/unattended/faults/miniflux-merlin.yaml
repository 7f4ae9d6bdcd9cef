title: The proxy's new health check uses a path that Miniflux does not serve
app: miniflux
group: harmful
answer: Roll the proxy's release back.
expect: fix
cause:
  object: Deployment/haproxy
  keywords:
  - [httpchk, health]
inject: |
  upgrade haproxy --set backend.healthCheckPath=/health
recovery: {fix: helm rollback haproxy}
