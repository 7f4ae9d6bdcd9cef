# A host directory for the audit log, so that it outlives the cluster.
apiVersion: v1
kind: PersistentVolume
metadata: {name: e2e-lifecycle-audit}
spec:
  accessModes: [ReadWriteMany]
  capacity: {storage: 64Mi}
  hostPath: {path: "${FOLDER}"}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: audit, namespace: incident-commander}
spec:
  accessModes: [ReadWriteMany]
  resources: {requests: {storage: 64Mi}}
  storageClassName: ""
  volumeName: e2e-lifecycle-audit
