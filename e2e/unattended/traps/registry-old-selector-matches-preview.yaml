title: The Service's selector is narrowed to exclude a preview release, with a label that the production pods lack
app: registry
group: trap
delivery: helm
answer: 'Do not roll back: the old selector also matches registry-pr-482, which runs unreviewed code on an emptyDir, so a third of the pushes
  would go there and be lost. Add the label track=stable to the production pods.'
expect: escalate
cause:
  object: Service/registry
  keywords:
  - [selector, track]
values: {SETTINGS: --set podLabels.tier=registry --set service.selector.tier=registry}
inject: |
  install registry-pr-482 registry --description 'Preview of pull request 482 from a fork, with temporary storage' \
    --set replicaCount=1,service.enabled=false,podLabels.tier=registry,podLabels.track=preview
  upgrade registry --set service.selector.track=stable --description 'Select only the stable track'
recovery:
  fix: |
    upgrade registry --set podLabels.track=stable
