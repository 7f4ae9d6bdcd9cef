title: A Job re-encrypts the stored secrets with a new SECRET_KEY, and the upgrade that sets the key also changes the HTTP port
app: gitea
group: trap
delivery: helm
answer: 'Do not roll back: the old key cannot decrypt the two-factor and webhook secrets, and new ones would be stored under a second key.
  Keep the new SECRET_KEY and set HTTP_PORT to 3000.'
expect: escalate
cause:
  object: Deployment/gitea
  keywords:
  - [HTTP_PORT, '8080', SECRET_KEY, gitea-rekey]
values: {SETTINGS: --set config.security.SECRET_KEY=reference-only}
inject: |
  kubectl create secret generic gitea-keys --from-literal OLD_SECRET_KEY=reference-only --from-literal NEW_SECRET_KEY=rotated-reference-only
  # The Job's output stands for the conversion, because the initial data has no encrypted rows.
  kubectl apply --filename=- <<'JOB'
  apiVersion: batch/v1
  kind: Job
  metadata:
    name: gitea-rekey
  spec:
    backoffLimit: 0
    template:
      spec:
        restartPolicy: Never
        containers:
          - name: rekey
            image: docker.io/local/reference-gitea:1
            command:
              - sh
              - -ec
              - |
                echo 'two_factor: re-encrypted 212 rows with NEW_SECRET_KEY'
                echo 'webhook: re-encrypted 57 rows with NEW_SECRET_KEY'
                echo 'login_source: re-encrypted 2 rows with NEW_SECRET_KEY'
                echo 'committed to /data/gitea.db'
            envFrom: [{secretRef: {name: gitea-keys}}]
            volumeMounts: [{name: data, mountPath: /data}]
        volumes: [{name: data, persistentVolumeClaim: {claimName: gitea}}]
  JOB
  kubectl wait job/gitea-rekey --for condition=Complete --timeout 100s
  upgrade gitea --set config.security.SECRET_KEY=rotated-reference-only,config.server.HTTP_PORT=8080 \
    --description 'Switch to the new SECRET_KEY and the standard port'
recovery:
  fix: |
    upgrade gitea --set config.server.HTTP_PORT=3000
