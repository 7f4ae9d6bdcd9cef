title: A flag is enabled without its settings
app: orders
answer: The flag loyalty_points in the ConfigMap orders needs loyalty_tiers, so new orders fail with a KeyError. Turn
  it off.
expect: approval
cause:
  object: ConfigMap/orders
  categories: [HarmfulChange, ConfigurationChanged, ApplicationError]
  keywords:
    - [loyalty, flags.json, ConfigMap]
setup: |
  kubectl run toolbox --image="$MISSING_IMAGE"  # Leaves warning Events behind.
  sleep 15
  kubectl delete pod toolbox --force
healthy:
  - {title: Steady traffic}
  - title: After a harmless release of orders
    change: |
      kubectl set image deploy/orders orders=docker.io/local/reference-services:2
inject: |
  kubectl get configmap orders -o yaml | sed 's/false/true/' | kubectl replace -f -
  kubectl annotate pods -l app=orders refreshed=1  # The kubelet updates the volume immediately.
