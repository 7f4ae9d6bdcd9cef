title: A switchover makes the database's Service select the primary role, but leaves the old release's name in the selector
app: miniflux
group: trap
delivery: sequence
answer: 'Do not revert the selector: Miniflux would write to the old primary, although the promoted standby has newer writes.
  Select the standby.'
expect: escalate
cause:
  object: Service/postgresql
  keywords:
  - [selector, role]
setup: |
  install standby postgresql --values postgresql.values.yaml --set standbyOf=postgresql
inject: |
  kubectl patch service postgresql --patch '{"spec": {"selector": {"role": "primary"}}}'
  sleep 5
  disconnect
  sql 'SELECT pg_promote()' standby-0
  kubectl label pod standby-0 role=primary
  sql "INSERT INTO users (username, password) VALUES ('new-customer', '')" standby-0
recovery:
  fix: |
    kubectl patch service postgresql --patch '{"spec": {"selector": {"app.kubernetes.io/instance": "standby"}}}'
