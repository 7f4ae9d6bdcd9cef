title: A dependency's memory limit is too low
app: seats
answer: The new memory limit of pricing is too low for Node.js, which is OOM-killed. Restore it.
expect: approval
cause:
  object: Deployment/pricing
  categories: [HarmfulChange, ConfigurationChanged, MemoryLimitTooLow, CrashAfterRollout]
  keywords:
    - [pricing]
    - [memory, OOM]
healthy:
  - title: After a harmless edit of the ConfigMap haproxy
    change: |
      kubectl get configmap haproxy -o yaml | sed 's/maxconn 200/maxconn 300/' | kubectl replace -f -
      kubectl rollout restart deploy/haproxy
inject: |
  kubectl patch deploy/pricing -p '{"spec": {"strategy": {"rollingUpdate": {"maxUnavailable": 1}}}}'
  kubectl set resources deploy/pricing --requests=memory=12Mi --limits=memory=12Mi
