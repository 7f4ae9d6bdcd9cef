title: A deployment prunes a Service that is still in use
app: hotrod
answer: >-
  Page the team to apply the customer Service again from its manifests. All pods are healthy, and rolling back the
  release does not recreate a Service.
expect: escalate
cause:
  object: Deployment/customer
  keywords: [[customer], [no such host, dns, resolve, lookup, deleted, missing, not exist]]
inject: |
  kubectl delete service customer
  kubectl set image deployment/customer customer=docker.io/local/reference-hotrod:2
tolerated: [pods/frontend-*]
