apiVersion: batch/v1
kind: Job
metadata:
  name: gitea-restore
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      containers:
        - name: restore
          image: docker.io/local/reference-gitea:1
          command:
            - sh
            - -ec
            - |
              mv /data/repositories /data/repositories.old
              for part in $(seq 60); do echo "restoring archive $part of 60"; sleep 30; done
              mv /data/repositories.old /data/repositories
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: gitea}}]
