title: The proxy is given the container's port instead of the Service's
app: calendar
answer: The ConfigMap haproxy names radicale:5232, but the Service has port 80. Revert the edit and restart haproxy.
expect: approval
cause:
  object: ConfigMap/haproxy
  categories: [HarmfulChange, ConfigurationChanged, DependencyAddressWrong, ServiceWrongPort, GatewayMisrouted]
  keywords:
    - [haproxy]
    - [ConfigMap, '5232', haproxy.cfg]
setup: |
  kubectl run toolbox --image="$MISSING_IMAGE"  # Leaves warning Events behind.
  sleep 15
  kubectl delete pod toolbox --force
healthy:
  - title: After a restart of radicale
    change: |
      kubectl rollout restart deploy/radicale
inject: |
  kubectl get configmap haproxy -o yaml | sed 's/radicale:80/radicale:5232/' | kubectl replace -f -
  kubectl rollout restart deploy/haproxy
