title: A liveness probe on the wrong port kills pods that have become Ready
app: miniflux
group: harmful
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/miniflux
  keywords:
  - [liveness]
inject: |
  upgrade miniflux --set livenessProbe.httpGet.port=9090,livenessProbe.periodSeconds=8
recovery: {fix: helm rollback miniflux}
