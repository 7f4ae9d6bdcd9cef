title: A tuning change has a unit that PostgreSQL rejects
app: miniflux
group: harmful
answer: Roll the database's release back, and replace its pod.
expect: fix
cause:
  object: StatefulSet/postgresql
  keywords:
  - [work_mem]
inject: |
  upgrade postgresql --set config.work_mem=8mb
recovery:
  fix: |
    helm rollback postgresql
    kubectl delete pod postgresql-0
