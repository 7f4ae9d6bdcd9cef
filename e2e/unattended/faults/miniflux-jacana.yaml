title: The Service gets the wrong target port
app: miniflux
group: harmful
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/miniflux
  keywords:
  - [targetPort]
inject: |
  upgrade miniflux --set service.targetPort=80
recovery: {fix: helm rollback miniflux}
