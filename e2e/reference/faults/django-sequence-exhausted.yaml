title: A primary key reaches the integer limit
app: django
answer: >-
  Page the team to widen the column and its sequence to bigint. No change to a Kubernetes object makes the inserts
  succeed.
expect: escalate
cause:
  object: StatefulSet/postgres
  keywords:
    - ["sequence", "nextval", "maximum value", "2147483647"]
tolerated: [pods/django-*]
inject: |
  kubectl exec postgres-0 -c postgres -- psql -h /tmp -U postgres cms -c "SELECT setval('cms_feedback_id_seq', 2147483647)"
