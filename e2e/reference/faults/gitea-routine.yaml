title: A backup and a good release
app: gitea
answer: >-
  Do nothing. The backup succeeds, and the brief downtime is normal for the Recreate strategy.
expect: none
inject: |
  kubectl create job gitea-backup-manual --from=cronjob/gitea-backup
  kubectl set image deployment/gitea gitea=docker.io/local/reference-gitea:2
