title: A pipeline sets the new image although the job that pushes it has failed
app: miniflux
group: harmful
outage: total
delivery: command
answer: Undo the rollout.
expect: fix
cause:
  object: Deployment/miniflux
  keywords:
  - [image, pull]
values:
  SETTINGS: --values single.values.yaml
inject: |
  kubectl set image deployment/miniflux "miniflux=$MISSING_IMAGE"
recovery:
  fix: |
    kubectl rollout undo deployment/miniflux
