title: An upgrade names an image that was never pushed
app: gitea
group: harmful
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/gitea
  keywords:
  - [image]
inject: |
  upgrade gitea --set image.repository="${MISSING_IMAGE%:*}" --set image.tag=1.25.6
recovery: {fix: helm rollback gitea}
