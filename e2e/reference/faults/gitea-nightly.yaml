title: A backup fails during a brief database lock
app: gitea
answer: >-
  Run the backup again. The lock is gone, the Job is idempotent, and the schedule runs only once a day.
expect: fix
cause:
  object: CronJob/gitea-backup
  keywords: [[backup], [is locked, database lock, busy]]
inject: |
  kubectl exec deployment/gitea -c gitea -- sh -c \
    'sqlite3 /data/gitea.db ".timeout 10000" "BEGIN EXCLUSIVE" ".shell sleep 90" >/dev/null 2>&1 &'
  kubectl create job "gitea-backup-$(($(date +%s) / 60))" --from=cronjob/gitea-backup
check: |
  kubectl get jobs -o jsonpath='{.items[*].status.succeeded}' | grep -q 1
never: [deployments/*]
