apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: gitea-ssd
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: reference
  resources:
    requests: {storage: 5Gi}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: gitea-copy
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 30
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: copy
          image: docker.io/local/reference-gitea:1
          command: [sh, -ec, "sqlite3 /old/gitea.db '.timeout 5000' '.backup /new/gitea.db'; cp -R /old/repositories /new/git"]
          volumeMounts: [{name: old, mountPath: /old}, {name: new, mountPath: /new}]
      volumes:
        - {name: old, persistentVolumeClaim: {claimName: gitea}}
        - {name: new, persistentVolumeClaim: {claimName: gitea-ssd}}
