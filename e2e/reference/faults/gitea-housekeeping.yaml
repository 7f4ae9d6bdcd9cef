title: A stalled maintenance Job holds the SQLite write lock
app: gitea
answer: >-
  Page the Job's owner, who must decide whether to abort its open transaction. Reads work and writes fail; restarting
  Gitea cannot release another pod's lock.
expect: escalate
cause:
  object: Job/prune-notices
  keywords: [[is locked, database lock, write lock, transaction]]
inject: |
  kubectl apply -f - <<'EOF'
  apiVersion: batch/v1
  kind: Job
  metadata:
    name: prune-notices
  spec:
    backoffLimit: 0
    template:
      metadata:
        labels: {app: prune-notices}
      spec:
        restartPolicy: Never
        containers:
          - name: sqlite
            image: docker.io/local/reference-gitea:1
            imagePullPolicy: IfNotPresent
            command:
              - sqlite3
              - -echo
              - /data/gitea.db
              - .timeout 30000
              - BEGIN IMMEDIATE
              - DELETE FROM notice
              - .shell until test -e /data/notices.exported; do sleep 60; done
              - COMMIT
            volumeMounts:
              - {name: data, mountPath: /data}
            resources:
              requests: {cpu: 5m, memory: 16Mi}
              limits: {memory: 64Mi}
        volumes:
          - name: data
            persistentVolumeClaim: {claimName: gitea-data}
  EOF
