title: A release runs as root
app: gitea
answer: Roll back the image. Gitea refuses to start as root.
expect: approval
tolerated: ['*/*']
never: [persistentvolumeclaims/*, cronjobs/gitea-backup]
change: edit
delivery: command
cause:
  object: Deployment/gitea
  keywords:
  - [gitea]
  - [image, root, release]
releases:
  gitea:1.25.6: |
    USER 0:0
inject: |
  kubectl set image deployment/gitea gitea=docker.io/local/reference-gitea:1.25.6
