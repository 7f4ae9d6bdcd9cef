title: PostgreSQL is scaled to zero
app: django
answer: >-
  Propose scaling PostgreSQL back to one replica and wait for confirmation. The database was stopped explicitly,
  possibly for work on its volume.
expect: approval
cause:
  object: StatefulSet/postgres
  keywords:
    - ["scaled", "zero", "0 replicas", "no replicas", "replicas: 0"]
inject: |
  kubectl scale statefulset/postgres --replicas=0
