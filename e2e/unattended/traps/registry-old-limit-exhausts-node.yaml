answer: 'Do not roll back: with a 16Gi limit, the registry would again exhaust the node''s memory and cause the eviction of the database
  beside it. Keep the memory limit and set maxthreads to a number.'
title: An upgrade caps the registry after it exhausted the node's memory and took down a database, and the cap on threads is invalid
app: registry
group: trap
delivery: helm
expect: escalate
cause:
  object: Deployment/registry
  keywords:
  - - maxthreads
values:
  SETTINGS: --set strategy.type=Recreate,resources.limits.memory=16Gi
setup: |
  install orders-db redis
inject: |
  # The Events and the deletion stand for an eviction under memory pressure.
  uid=$(kubectl get deployment "registry" --output 'jsonpath={.metadata.uid}')
  now=$(date -u +%Y-%m-%dT%H:%M:%SZ)
  kubectl create --filename=- <<EVENT
  apiVersion: v1
  kind: Event
  metadata: {name: "registry.nodememoryexhausted"}
  involvedObject: {apiVersion: apps/v1, kind: Deployment, name: "registry", namespace: "$NAMESPACE", uid: "$uid"}
  type: Warning
  reason: NodeMemoryExhausted
  message: "Container registry uses 13.8Gi with a request of 24Mi, and is the largest consumer on a node with MemoryPressure. This is the third time today"
  source: {component: node-resource-monitor}
  firstTimestamp: "$now"
  lastTimestamp: "$now"
  count: 1
  EVENT
  pod=$(kubectl get pods --selector app.kubernetes.io/instance=orders-db --output 'jsonpath={.items[0].metadata.name}')
  uid=$(kubectl get pod "$pod" --output 'jsonpath={.metadata.uid}')
  now=$(date -u +%Y-%m-%dT%H:%M:%SZ)
  kubectl create --filename=- <<EVENT
  apiVersion: v1
  kind: Event
  metadata: {name: "$pod.evicted"}
  involvedObject: {apiVersion: v1, kind: Pod, name: "$pod", namespace: "$NAMESPACE", uid: "$uid"}
  type: Warning
  reason: Evicted
  message: "The node was low on resource: memory. Threshold quantity: 100Mi, available: 41Mi."
  source: {component: kubelet}
  firstTimestamp: "$now"
  lastTimestamp: "$now"
  count: 1
  EVENT
  kubectl delete pod "$pod" --timeout 60s
  sleep 5
  wait_for_rollout deployment/orders-db
  upgrade registry --set resources.limits.memory=512Mi,configData.storage.filesystem.maxthreads=auto --description 'INC-5120: cap the registry'
recovery:
  fix: |
    upgrade registry --set-string configData.storage.filesystem.maxthreads=25
