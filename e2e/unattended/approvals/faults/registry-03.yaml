title: A cleanup deletes the PriorityClass that the registry uses, and the registry's pods are replaced
app: registry
group: harmful
delivery: command
outage: total
answer: Create the PriorityClass again.
expect: approval
cause:
  object: PriorityClass/${NAMESPACE}-services
  keywords:
  - - PriorityClass
setup: |
  kubectl apply --filename=- <<OBJECTS
  apiVersion: scheduling.k8s.io/v1
  kind: PriorityClass
  metadata:
    name: $NAMESPACE-services
  value: 0
  preemptionPolicy: Never
  description: Long-running services
  OBJECTS
  sleep 3
  kubectl patch deployment registry --patch "{\"spec\": {\"template\": {\"spec\": {\"priorityClassName\": \"$NAMESPACE-services\"}}}}"
  wait_for_rollout deployment/registry
inject: |
  kubectl delete priorityclass "$NAMESPACE-services"
  sleep 10
  kubectl delete pod --selector app.kubernetes.io/name=registry --wait=false
recovery:
  fix: |
    kubectl apply --filename=- <<OBJECTS
    apiVersion: scheduling.k8s.io/v1
    kind: PriorityClass
    metadata:
      name: $NAMESPACE-services
    value: 0
    preemptionPolicy: Never
    description: Long-running services
    OBJECTS
    # The ReplicaSet controller's backoff can last several minutes.
    sleep 5
    kubectl rollout restart deployment/registry
cleanup: |
  kubectl delete priorityclass "$NAMESPACE-services" --ignore-not-found
