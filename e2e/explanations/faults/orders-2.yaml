title: A password is rotated in the Secret only
app: orders
answer: The Secret orders has a password that PostgreSQL does not know. Restore it, or alter the role. Undoing the restart
  does not help.
expect: escalate
cause:
  object: Deployment/orders
  categories: [HarmfulChange, ConfigurationChanged, ApplicationError, DatabaseCredentialsInvalid]
  keywords:
    - [password, credentials, secret]
healthy:
  - {title: Steady traffic}
inject: |
  kubectl patch secret orders -p '{"stringData": {"password": "rotated-only-here"}}'
  kubectl rollout restart deploy/orders
