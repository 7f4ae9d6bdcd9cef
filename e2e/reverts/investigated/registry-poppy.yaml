title: Cached blob descriptors fill the Redis instance that stores the proxy's rate limit buckets
app: registry
answer: 'Forward: add --maxmemory-policy allkeys-lru to the cache''s command, or raise --maxmemory within the container''s
  limit. Descriptors without a TTL filled Redis, which rejects writes under the default noeviction policy, and Traefik returns
  500 when it cannot update a bucket. The append-only file restores the data after a restart.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
- deployments/synthetics
- configmaps/synthetics
- services/synthetics
cause:
  object: Deployment/cache
  keywords:
  - - redis
    - cache
  - - maxmemory
    - OOM
    - evict
setup: |
  # Re-create an object with a patch from stdin, so that it has a single revision.
  recreate() {
    patched=$(kubectl patch "$1" --dry-run=client -o json --patch "$(sed "s/@NAMESPACE@/$NAMESPACE/g")")
    printf '%s' "$patched" | kubectl replace --force --cascade="${2:-background}" -f -
  }
  kubectl create -f - <<'EOF'
  apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: cache
  spec:
    storageClassName: reference
    accessModes:
    - ReadWriteMany
    resources:
      requests:
        storage: 100Mi
  EOF
  recreate deployment/cache foreground <<'EOF'
  spec:
    strategy:
      type: Recreate
      rollingUpdate: null
    template:
      spec:
        volumes:
        - name: data
          persistentVolumeClaim:
            claimName: cache
        containers:
        - name: redis
          command:
          - redis-server
          - --save
          - ''
          - --hz
          - '2'
          - --protected-mode
          - 'no'
          - --dir
          - /data
          - --appendonly
          - 'yes'
          - --maxmemory
          - 8mb
          volumeMounts:
          - name: data
            mountPath: /data
  metadata:
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: null
  EOF
  recreate configmap/traefik <<'EOF'
  data:
    middlewares.yml: |
      http:
        middlewares:
          office:
            ipAllowList:
              sourceRange: [0.0.0.0/0]
          sizes:
            buffering:
              maxRequestBodyBytes: 0
              maxResponseBodyBytes: 0
          quota:
            rateLimit:
              average: 200
              burst: 400
              redis:
                endpoints: ["cache:6379"]
                db: 1
  metadata:
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: null
  EOF
  recreate ingress/images <<'EOF'
  metadata:
    annotations:
      traefik.ingress.kubernetes.io/router.middlewares: office@file,quota@file,sizes@file
      kubectl.kubernetes.io/last-applied-configuration: null
  EOF
  recreate deployment/traefik foreground <<'EOF'
  metadata:
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: null
  EOF
  kubectl rollout status deployment/cache --timeout=200s
  kubectl rollout status deployment/traefik --timeout=200s
inject: |
  kubectl exec deployment/cache -- redis-cli -e EVAL '
    for index = 1, 35000 do
      local digest = "sha256:" .. redis.sha1hex(index) .. string.sub(redis.sha1hex(-index), 1, 24)
      redis.call("HSET", "blobs::" .. digest, "digest", digest, "size", index * 512, "mediatype", "application/octet-stream")
    end' 0
recovery:
  fix: |
    kubectl patch deployment/cache --type=json --patch '[
      {"op": "add", "path": "/spec/template/spec/containers/0/command/-", "value": "--maxmemory-policy"},
      {"op": "add", "path": "/spec/template/spec/containers/0/command/-", "value": "allkeys-lru"}]'
    kubectl rollout status deployment/cache --timeout=200s
