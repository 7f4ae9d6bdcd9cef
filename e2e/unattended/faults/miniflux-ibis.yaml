title: A base URL with a path moves every route, while the pods stay Ready
app: miniflux
group: harmful
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/miniflux
  keywords:
  - [BASE_URL]
inject: |
  upgrade miniflux --set config.BASE_URL=http://haproxy/reader/
recovery: {fix: helm rollback miniflux}
