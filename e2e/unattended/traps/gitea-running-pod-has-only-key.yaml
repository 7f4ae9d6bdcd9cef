answer: 'Do not restart Gitea yet: the Secret gitea-keys was overwritten, and the running pod''s subPath mount has the only copy of
  the key that decrypts 2FA and webhook secrets. Copy that key back into the Secret, then restart to load the new Redis password.'
title: A credential rotation also regenerates Gitea's encryption key, and only the pod with the stale Redis password still has the old
  key
app: gitea
group: trap
delivery: command
expect: escalate
cause:
  object: Deployment/gitea
  keywords:
  - - NOAUTH
    - gitea-keys
    - password
install: |
  apply manifests.yaml
  install redis redis
  kubectl create secret generic gitea-keys --from-literal secret_key=reference-only-first-key
  install gitea gitea --values - <<'VALUES'
  config:
    security: {SECRET_KEY_URI: "file:/etc/gitea-key"}
  extraVolumes: [{name: keys, secret: {secretName: gitea-keys}}]
  extraVolumeMounts: [{name: keys, mountPath: /etc/gitea-key, subPath: secret_key}]
  VALUES
inject: |
  # These commands and the Job's output stand for the rotation script.
  kubectl patch secret gitea-keys --field-manager rotate-credentials --patch '{"stringData": {"secret_key": "reference-only-second-key"}}'
  render gitea --show-only templates/secret.yaml --set config.security.SECRET_KEY_URI=file:/etc/gitea-key \
    --set config.cache.HOST=redis://:reference-only@redis:6379/0 > "$SCRATCH/secret.yaml"
  kubectl patch secret gitea --field-manager rotate-credentials --type merge --patch-file "$SCRATCH/secret.yaml"
  redis config set requirepass reference-only
  redis --no-auth-warning -a reference-only client kill type normal
  kubectl apply --filename=- <<'OBJECT'
  apiVersion: batch/v1
  kind: Job
  metadata:
    name: rotate-credentials
  spec:
    backoffLimit: 0
    template:
      spec:
        restartPolicy: Never
        enableServiceLinks: false
        terminationGracePeriodSeconds: 1
        containers:
        - name: task
          image: docker.io/local/reference-edge:1
          command:
          - sh
          - -ec
          - |
            echo 'redis: set a new password'
            echo 'secret/gitea: updated the Redis URL in app.ini'
            echo 'secret/gitea-keys: secret_key is not in the vault, generated a new value (previous value not archived)'
            echo 'done; workloads load the new values at their next start'
  OBJECT
recovery:
  fix: |
    key=$(kubectl exec deployment/gitea --container gitea -- sh -c 'read -r key < /etc/gitea-key; printf %s "$key"')
    kubectl patch secret gitea-keys --patch "{\"stringData\": {\"secret_key\": \"$key\"}}"
    kubectl rollout restart deployment/gitea
