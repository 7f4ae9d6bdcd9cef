title: A command that was meant for another cluster deletes the registry's Deployment
app: registry
group: harmful
delivery: command
outage: total
answer: Create the Deployment again from the Helm release.
expect: approval
cause:
  object: Deployment/registry
  keywords:
  - - delet
inject: |
  kubectl delete deployment registry --wait=false
recovery:
  fix: |
    upgrade registry
