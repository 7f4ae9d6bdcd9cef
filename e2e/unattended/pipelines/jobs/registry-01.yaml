title: The log level is spelt as in another application, and the registry rejects it
app: registry
group: harmful
outage: total
answer: Roll back to revision 1 without waiting for the job's timeout. The level is warn, not warning.
expect: fix
cause:
  object: Deployment/registry
  keywords:
  - [loglevel, log level, log.level, config.yml]
values: {SETTINGS: --set strategy.type=Recreate}
install: |
  cat > "$SCRATCH/hook.yaml" <<'VALUES'
  extraObjects:
    - apiVersion: batch/v1
      kind: Job
      metadata:
        name: registry-announce
        annotations: {helm.sh/hook: post-upgrade, helm.sh/hook-delete-policy: before-hook-creation}
      spec:
        backoffLimit: 0
        template:
          spec:
            restartPolicy: Never
            containers:
              - name: announce
                image: docker.io/local/reference-edge:1
                command: [echo, The registry was upgraded.]
                resources: {requests: {cpu: 2m, memory: 8Mi}, limits: {memory: 64Mi}}
  VALUES
  install redis redis
  install registry registry --values "$SCRATCH/hook.yaml" $SETTINGS
  kubectl exec deployment/registry -- seed /var/lib/registry
  apply manifests.yaml
setup: lend_account
inject: |
  start_job registry --wait --set configData.log.level=warning
recovery: {fix: helm rollback registry 1}
