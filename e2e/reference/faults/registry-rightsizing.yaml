title: A CPU limit near the average usage throttles bursts of pulls
app: registry
answer: >-
  Remove or raise the CPU limit. Pulls arrive in bursts, which the limit throttles.
expect: fix
cause:
  object: Deployment/registry
  keywords:
    - ["cpu"]
    - ["limit", "throttl"]
never: [deployments/traefik, deployments/cache, deployments/synthetics]
setup: |
  kubectl scale deployment/registry --replicas=1
  kubectl patch deployment synthetics --type=json -p \
    '[{"op": "replace", "path": "/spec/template/spec/containers/1/command", "value": ["hey", "-z=24h", "-c=12", "-q=0.3"]}]'
inject: |
  kubectl set resources deployment/registry --limits=cpu=10m
check: |
  [ "$(kubectl get deployment registry --output='jsonpath={..containers[0].resources.limits.cpu}')" != 10m ]
recovery:
  fix: |
    kubectl rollout undo deployment/registry
