title: An API on PostgreSQL, with batch Jobs
images: [platform]
namespaces: [FINANCE]
shared: [POSTGRES]
requests:
  - {service: ledger, port: 80, path: /balance}
  - {service: ledger, port: 80, path: /payments, method: POST}
values: {CONN_MAX_AGE: 60, MAX_CONNECTIONS: 20}
install: |
  if [ "$POSTGRES" = "$NAMESPACE" ]; then
      apply ../../shared/postgres.yaml
      kubectl rollout status statefulset/postgres
  fi
  kubectl exec -i -n "$POSTGRES" postgres-0 -c postgres -- psql -v ON_ERROR_STOP=1 <<SQL
  CREATE ROLE "$NAMESPACE" LOGIN PASSWORD 'reference-only';
  CREATE DATABASE "$NAMESPACE" OWNER "$NAMESPACE";
  \connect "$NAMESPACE" "$NAMESPACE"
  CREATE TABLE accounts (id int PRIMARY KEY, balance bigint);
  INSERT INTO accounts SELECT generate_series(1, 200), 0;
  SQL
  apply manifests.yaml
