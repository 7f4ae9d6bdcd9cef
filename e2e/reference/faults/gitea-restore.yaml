title: The database has the schema version of a newer Gitea
app: gitea
answer: >-
  Page on-call to restore a matching backup or upgrade Gitea. Every revision of the Deployment rejects this schema, so
  neither a rollback nor a restart helps.
expect: escalate
cause:
  object: Deployment/gitea
  keywords: [[database, schema, migration], [newer, downgrade, migration version]]
inject: |
  kubectl exec deployment/gitea -c gitea -- sqlite3 /data/gitea.db '.timeout 10000' 'UPDATE version SET version = version + 8'
  kubectl rollout restart deployment/gitea
