title: An invalid setting takes effect when the pod is replaced
app: calendar
answer: The ConfigMap radicale sets timeout to 30s, which is not a number, so the server exits. Revert the edit.
expect: approval
cause:
  object: ConfigMap/radicale
  categories: [HarmfulChange, ConfigurationChanged, ApplicationError, CrashLoop]
  keywords:
    - [radicale]
    - [ConfigMap, 30s, Invalid configuration]
setup: |
  kubectl run toolbox --image="$MISSING_IMAGE"  # Leaves warning Events behind.
  sleep 15
  kubectl delete pod toolbox --force
healthy:
  - {title: Steady traffic}
  - title: After a harmless release of radicale
    change: |
      kubectl set image deploy/radicale radicale=docker.io/local/reference-services:2
inject: |
  kubectl get configmap radicale -o yaml | sed 's/timeout = 30/timeout = 30s/' | kubectl replace -f -
  kubectl delete pod -l app=radicale --wait=false
