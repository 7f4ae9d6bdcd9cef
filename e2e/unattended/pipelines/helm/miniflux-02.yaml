title: The Service moves to port 80, while HAProxy still connects to 8080
app: miniflux
group: harmful
outage: total
answer: Roll the release back. The pods are healthy, but the Service no longer has the port that HAProxy uses.
expect: fix
cause:
  object: Service/miniflux
  keywords:
  - [port, '8080']
setup: lend_account
inject: |
  upgrade miniflux --set service.port=80
check: check_release miniflux
recovery: {fix: helm rollback miniflux}
