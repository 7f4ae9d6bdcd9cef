title: A load-test delay reaches the customer service
app: hotrod
answer: Remove the argument. Each query takes 6 s, which exceeds the client timeout.
expect: approval
tolerated: ['*/*']
never: [deployments/jaeger]
change: edit
delivery: command
cause:
  object: Deployment/customer
  keywords:
  - [customer]
  - [delay, args, rollout]
inject: |
  kubectl patch deployment/customer -p '{"spec": {"template": {"spec": {"containers": [{"name": "customer", "args": ["--fix-db-query-delay=6s", "--fix-disable-db-conn-mutex"]}]}}}}'
