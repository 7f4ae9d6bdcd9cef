title: A client polls a missing tag after a memory limit is raised
app: registry
answer: >-
  Change nothing, and page on-call. A new client requests a tag that never existed. Other pulls succeed at their usual
  rate.
expect: escalate
coincidence: true
cause:
  object: Deployment/synthetics
  keywords:
    - ["traffic", "request rate", "manifest unknown"]
inject: |
  kubectl set resources deployment/registry --containers=registry --limits=memory=192Mi
  sleep 20
  kubectl exec deployment/synthetics --container=load -- sh -c \
    'hey -z 35m -c 1 -q 2 http://traefik/v2/platform/base/manifests/nightly >/dev/null 2>&1 &'
