title: A Secret update drops an account
app: calendar
answer: The Secret radicale no longer has the user office, whose logins fail. Restore the entry.
expect: escalate
cause:
  object: Secret/radicale
  categories: [HarmfulChange, ConfigurationChanged, ApplicationError, DatabaseCredentialsInvalid]
  keywords:
    - [secret, '''office''']
setup: |
  kubectl run toolbox --image="$MISSING_IMAGE"  # Leaves warning Events behind.
  sleep 15
  kubectl delete pod toolbox --force
healthy:
  - title: After scaling haproxy to 2
    change: |
      kubectl scale deploy/haproxy --replicas=2
inject: |
  kubectl patch secret radicale -p '{"stringData": {"users": "reception:reference-only"}}'
  kubectl annotate pods -l app=radicale refreshed=1  # The kubelet updates the volume immediately.
