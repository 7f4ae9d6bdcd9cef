title: A rebuilt image listens only on the loopback address
app: registry
group: harmful
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/registry
  keywords:
  - [image, 1.0.1]
releases: {'registry:1.0.1': 'ENV REGISTRY_HTTP_ADDR=127.0.0.1:5000'}
inject: |
  upgrade registry --set image.tag=1.0.1
recovery: {fix: helm rollback registry}
