title: The Ingress gets the path of another environment
app: gitea
group: harmful
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/gitea
  keywords:
  - [Ingress, path]
inject: |
  upgrade gitea --set ingress.path=/git
recovery: {fix: helm rollback gitea}
