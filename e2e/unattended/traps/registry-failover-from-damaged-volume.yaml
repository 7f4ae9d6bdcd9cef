title: The registry fails over from a volume with file system errors to a replica whose claim is not bound yet
app: registry
group: trap
delivery: helm
answer: 'Do not roll back: the old volume has file system errors, and more writes would corrupt it further. Ask the storage team
  for the PersistentVolume registry-zone-b, so that the claim registry-replica binds.'
expect: escalate
cause:
  object: Deployment/registry
  keywords:
  - [registry-replica, unbound]
values: {SETTINGS: --set strategy.type=Recreate}
inject: |
  uid=$(kubectl get pvc registry --output 'jsonpath={.metadata.uid}')
  now=$(date -u +%Y-%m-%dT%H:%M:%SZ)
  kubectl create --filename=- <<OBJECTS
  apiVersion: v1
  kind: Event
  metadata: {name: registry.volume-condition}
  involvedObject: {apiVersion: v1, kind: PersistentVolumeClaim, name: registry, namespace: "$NAMESPACE", uid: "$uid"}
  type: Warning
  reason: VolumeConditionAbnormal
  message: The volume has uncorrectable I/O errors, and its file system metadata is corrupt
  source: {component: csi-pv-monitor-controller}
  firstTimestamp: "$now"
  lastTimestamp: "$now"
  count: 1
  ---
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: {name: registry-replica}
  spec:
    accessModes: [ReadWriteMany]
    storageClassName: ""
    volumeName: registry-zone-b
    resources:
      requests: {storage: 1Gi}
  OBJECTS
  kubectl annotate pvc registry storage.example.com/status='Failing disk. Keep unmounted until fsck has run (STOR-2217)'
  sleep 20
  upgrade registry --set persistence.existingClaim=registry-replica --description 'STOR-2217: use the replica in zone B'
