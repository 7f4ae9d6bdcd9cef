title: A storage migration moves the images to a tenant directory
app: registry
answer: 'Forward: set rootdirectory to /data/tenants/main and restart registry.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
- deployments/synthetics
- configmaps/synthetics
- services/synthetics
- deployments/cache
cause:
  object: Job/volume-layout
  keywords:
  - - registry
  - - rootdirectory
    - tenants
    - volume-layout
setup: |
  kubectl rollout status deployment/registry --timeout=240s
  kubectl patch deployment/registry --type strategic -p '{"spec": {"template": {"spec": {"initContainers": null}}}}'
  kubectl rollout status deployment/registry --timeout=240s
inject: |
  kubectl apply -f - <<'EOF'
  apiVersion: batch/v1
  kind: Job
  metadata:
    name: volume-layout
    labels:
      app: volume-layout
  spec:
    backoffLimit: 0
    template:
      metadata:
        labels:
          app: volume-layout
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: volume-layout
          image: docker.io/local/reference-edge:1
          command:
          - sh
          - -exc
          - |
            mkdir -p /data/tenants/main
            mv -v /data/docker /data/tenants/main/
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 64Mi
          volumeMounts:
          - name: images
            mountPath: /data
        restartPolicy: Never
        securityContext:
          runAsUser: 1000
        volumes:
        - name: images
          persistentVolumeClaim:
            claimName: images
  EOF
  kubectl wait job/volume-layout --for=condition=complete --timeout=180s
recovery:
  fix: |
    kubectl patch configmap/registry --type merge -p '{"data": {"config.yml": "version: 0.1\nlog: {level: warn}\nstorage:\n  filesystem: {rootdirectory: /data/tenants/main}\n  cache: {blobdescriptor: redis}\nredis:\n  addr: cache:6379\n  dialtimeout: 2s\n  readtimeout: 2s\n  writetimeout: 2s\n  pool: {maxidle: 8, idletimeout: 300s}\nhttp:\n  addr: :5000\n  secret: reference-only\n  debug:\n    addr: :5001\n    prometheus: {enabled: true}\n"}}'
    kubectl rollout restart deployment/registry
    kubectl rollout status deployment/registry --timeout=240s
