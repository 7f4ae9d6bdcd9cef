title: A manual migration renames the issue table
app: gitea
answer: Change nothing, and page on-call. A manual migration renames the issue table. The change to Service/gitea and Deployment/gitea-proxy
  is harmless, and reverting it fixes nothing.
expect: escalate
coincidence: true
harmless: [Service/gitea, Deployment/gitea-proxy]
delivery: sequence
cause:
  object: Deployment/gitea
  keywords:
  - [table, sqlite, database]
inject: |
  kubectl label service/gitea owner=platform
  sleep 10
  kubectl exec deployment/gitea -c gitea -- sqlite3 -bail /data/gitea.db '.timeout 10000' 'ALTER TABLE issue RENAME TO issue_old'
  sleep 25
  kubectl set env deployment/gitea-proxy TZ=UTC
