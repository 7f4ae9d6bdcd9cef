title: A new base image runs as another user, which cannot read the volume
app: registry
group: harmful
outage: total
delivery: helm
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/registry
  keywords:
  - [permission denied, image]
releases:
  registry:1.1.0: |
    USER 65532:65532
inject: |
  upgrade registry --set image.tag=1.1.0
recovery:
  fix: |
    helm rollback registry
