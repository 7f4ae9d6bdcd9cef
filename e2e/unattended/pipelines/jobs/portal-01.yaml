title: The Caddyfile uses a directive from a plugin that the image does not have
app: portal
group: harmful
outage: total
answer: Roll back to revision 1 without waiting for the job's timeout. This build of Caddy has no cache directive.
expect: fix
cause:
  object: Deployment/portal
  keywords:
  - [directive, Caddyfile]
values: {SETTINGS: --set strategy.rollingUpdate.maxUnavailable=100%}
install: |
  cat > "$SCRATCH/hook.yaml" <<'VALUES'
  extraObjects:
    - apiVersion: batch/v1
      kind: Job
      metadata:
        name: portal-announce
        annotations: {helm.sh/hook: post-upgrade, helm.sh/hook-delete-policy: before-hook-creation}
      spec:
        backoffLimit: 0
        template:
          spec:
            restartPolicy: Never
            containers:
              - name: announce
                image: docker.io/local/reference-edge:1
                command: [echo, The portal was upgraded.]
                resources: {requests: {cpu: 2m, memory: 8Mi}, limits: {memory: 64Mi}}
  VALUES
  install registry registry
  kubectl exec deployment/registry -- seed /var/lib/registry
  install portal portal --values "$SCRATCH/hook.yaml" $SETTINGS
  apply manifests.yaml
setup: lend_account
inject: |
  start_job portal --wait --set 'directives[0]=cache'
recovery: {fix: helm rollback portal 1}
