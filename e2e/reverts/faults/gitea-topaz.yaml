title: A manual migration drops a column of the issue table
app: gitea
answer: Change nothing, and page on-call. A manual migration drops a column of the issue table. The change to Deployment/docs-preview
  is harmless, and reverting it fixes nothing.
expect: escalate
coincidence: true
harmless: [Deployment/docs-preview]
delivery: command
cause:
  object: Deployment/gitea
  keywords:
  - [column, sqlite, database]
setup: |
  kubectl apply -f - <<EOF
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: docs-preview}
  spec:
    replicas: 1
    selector:
      matchLabels: {app: docs-preview}
    template:
      metadata:
        labels: {app: docs-preview}
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: main
          image: docker.io/local/reference-gitea:1
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 64Mi}
          command: [sleep, infinity]
  EOF
inject: |
  kubectl delete deployment docs-preview
  sleep 15
  kubectl exec deployment/gitea -c gitea -- sqlite3 -bail /data/gitea.db '.timeout 10000' 'ALTER TABLE issue DROP COLUMN content'
