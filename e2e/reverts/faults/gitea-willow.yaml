title: A manual migration renames a column of the topic table
app: gitea
answer: Change nothing, and page on-call. A manual migration renames a column of the topic table. The change to Role/pod-reader
  is harmless, and reverting it fixes nothing.
expect: escalate
coincidence: true
harmless: [Role/pod-reader]
delivery: command
cause:
  object: Deployment/gitea
  keywords:
  - [column, sqlite, database]
inject: |
  kubectl create role pod-reader --verb=get,list --resource=pods
  sleep 15
  kubectl exec deployment/gitea -c gitea -- sqlite3 -bail /data/gitea.db '.timeout 10000' 'ALTER TABLE topic RENAME COLUMN name TO title'
