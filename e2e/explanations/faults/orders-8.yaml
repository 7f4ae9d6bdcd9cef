title: A release imports a missing module
app: orders
answer: Release 1.2 of orders exits because psycopg is not installed. The old pods still serve. Roll it back.
expect: approval
cause:
  object: Deployment/orders
  categories: [CrashAfterRollout, HarmfulChange, CrashLoop]
  keywords:
    - [orders]
    - [No module, revision, release, rollout]
releases:
  services:1.2: |
    RUN sed -i 's/psycopg2/psycopg/' /app/orders
healthy:
  - title: After a harmless release of nginx
    change: |
      kubectl set image deploy/nginx nginx=docker.io/local/reference-services:2
inject: |
  kubectl set image deploy/orders orders=docker.io/local/reference-services:1.2
