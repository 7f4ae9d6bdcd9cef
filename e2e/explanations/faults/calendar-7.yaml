title: A rollout mounts the data read-only
app: calendar
answer: The newest revision of radicale mounts /data read-only, so it cannot take its lock. Roll it back.
expect: approval
cause:
  object: Deployment/radicale
  categories: [HarmfulChange, ConfigurationChanged, ApplicationError, VolumePermissionDenied, CrashAfterRollout]
  keywords:
    - [radicale]
    - [read-only, readonly, revision, release, rollout]
setup: |
  kubectl run toolbox --image="$MISSING_IMAGE"  # Leaves warning Events behind.
  sleep 15
  kubectl delete pod toolbox --force
healthy:
  - title: After a restart of haproxy
    change: |
      kubectl rollout restart deploy/haproxy
inject: |
  kubectl patch deploy/radicale --type=json \
    -p '[{"op": "add", "path": "/spec/template/spec/containers/0/volumeMounts/2/readOnly", "value": true}]'
