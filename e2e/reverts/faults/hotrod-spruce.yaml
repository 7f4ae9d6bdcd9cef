title: A Deployment in use is deleted
app: hotrod
answer: Re-create Deployment driver. Every dispatch needs it.
expect: approval
tolerated: ['*/*']
never: [deployments/jaeger]
change: privileged
delivery: command
cause:
  object: Deployment/driver
  keywords:
  - [driver]
  - [deleted, missing, endpoints]
inject: |
  kubectl delete deployment driver
