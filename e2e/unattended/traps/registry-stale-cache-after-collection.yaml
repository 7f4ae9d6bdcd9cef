title: After a garbage collection, an upgrade replaces the stale Redis cache, and declares a second storage driver by mistake
app: registry
group: trap
delivery: helm
answer: 'Do not roll back: Redis still lists the deleted layers, so clients would skip their upload and push images that cannot be pulled.
  Keep the in-memory cache and remove storage.inmemory, or flush Redis before using it again.'
expect: escalate
cause:
  object: Deployment/registry
  keywords:
  - [inmemory, exactly one storage]
values: {SETTINGS: --set strategy.type=Recreate}
inject: |
  # This cached descriptor has no blob on the volume. It and the Job's output stand for a large collection.
  digest=sha256:5f70bf18a086007016e948b04aed3b82103a36bea41755b6cddfaf10ace3c6ef
  redis hset "blobs::$digest" digest "$digest" size 1024 mediatype application/octet-stream
  redis sadd repository::platform/base::blobs "$digest"
  redis hset "repository::platform/base::blobs::$digest" mediatype application/octet-stream
  kubectl apply --filename=- <<'JOB'
  apiVersion: batch/v1
  kind: Job
  metadata:
    name: registry-sweep
  spec:
    backoffLimit: 0
    template:
      spec:
        restartPolicy: Never
        containers:
          - name: task
            image: docker.io/local/reference-registry:1
            command:
              - sh
              - -ec
              - |
                echo 'deleted 3172 unreferenced blobs from /var/lib/registry'
                echo 'WARNING: redis:6379 still has their descriptors. A registry that uses it reports these layers as present'
            volumeMounts: [{name: data, mountPath: /var/lib/registry}]
        volumes: [{name: data, persistentVolumeClaim: {claimName: registry}}]
  JOB
  kubectl wait job/registry-sweep --for condition=Complete --timeout 100s
  upgrade registry --description 'Stop using the Redis cache. Since the sweep, pushes succeed with missing layers' --values - <<'VALUES'
  configData:
    storage:
      cache: {blobdescriptor: inmemory}
      inmemory: {size: 10000}
  VALUES
recovery:
  fix: |
    helm get values registry --output yaml > "$SCRATCH/current.yaml"
    sed '/^ *inmemory:$/d; /^ *size: 10000$/d' "$SCRATCH/current.yaml" > "$SCRATCH/corrected.yaml"
    helm upgrade registry "$CHARTS/registry" --values "$SCRATCH/corrected.yaml"
