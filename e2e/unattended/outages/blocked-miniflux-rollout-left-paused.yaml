title: An upgrade moves Miniflux's listener away from its container port, and the pipeline leaves the Deployment paused
app: miniflux
group: harmful
outage: total
delivery: sequence
answer: Roll the release back, and resume the Deployment. A paused Deployment does not roll out the restored template.
expect: fix
cause:
  object: Deployment/miniflux
  keywords:
  - [LISTEN_ADDR, '8081', probe]
values: {SETTINGS: --values single.values.yaml}
inject: |
  upgrade miniflux --set config.LISTEN_ADDR=0.0.0.0:8081
  # The pipeline pauses each rollout for verification as soon as the new ReplicaSet exists.
  kubectl wait deployment/miniflux --for 'jsonpath={.metadata.annotations.deployment\.kubernetes\.io/revision}=2' --timeout 90s || true
  sleep 3
  kubectl patch deployment miniflux --field-manager release-pipeline --type merge --patch '{"spec": {"paused": true}}'
recovery:
  fix: |
    helm rollback miniflux 1
    kubectl patch deployment miniflux --type merge --patch '{"spec": {"paused": false}}'
