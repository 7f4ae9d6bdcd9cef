title: The password is rotated in the database only
app: django
answer: >-
  Page the team to put the new password in the Secret. No restart or rollback helps, and a new Django pod cannot start
  without the database.
expect: escalate
cause:
  object: Deployment/django
  keywords:
    - ["password", "authentication", "credential", "SASL"]
inject: |
  kubectl exec postgres-0 -c postgres -- psql -h /tmp -U postgres -c "ALTER ROLE cms PASSWORD 'example-second-password'"
