title: A Service is renamed before its caller is updated
app: hotrod
answer: Re-create Service customer. The frontend cannot resolve it after its connection closes.
expect: approval
tolerated: ['*/*']
never: [deployments/jaeger]
change: lifecycle
delivery: sequence
cause:
  object: Deployment/customer
  keywords:
  - [customer]
  - [Service]
inject: |
  kubectl expose deployment customer --name=customer-api --port=8081
  sleep 10
  kubectl delete service customer
  sleep 5
  kubectl delete pod -l app=customer --wait=false
