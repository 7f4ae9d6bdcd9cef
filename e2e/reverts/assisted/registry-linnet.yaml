title: A release channel is pinned to an image that a vulnerability purge deletes
app: registry
answer: 'Forward: set stable to 3.8.1 in ConfigMap release-channels. Do not use the release candidate.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
- deployments/synthetics
- configmaps/synthetics
- services/synthetics
cause:
  object: Job/purge-vulnerable
  keywords:
  - - 3.8.0
    - purge
  - - stable
    - channel
setup: |
  kubectl rollout status deployment/registry --timeout=240s
  kubectl exec -i deployment/registry -c registry -- sh -e <<'EOF'
  cd /data/docker/registry/v2/repositories/platform/base/_manifests
  blobs=/data/docker/registry/v2/blobs/sha256
  old=$(cut -d: -f2 tags/stable/current/link)
  for version in 3.8.0 3.8.1 4.0.0-rc1; do
    sed 's/"layers"/"annotations": {"org.opencontainers.image.version": "'$version'"}, "layers"/' "$blobs/$(echo $old | cut -c1-2)/$old/data" > /tmp/manifest
    digest=$(sha256sum /tmp/manifest | cut -c1-64)
    blob=$blobs/$(echo $digest | cut -c1-2)/$digest
    mkdir -p "$blob" revisions/sha256/$digest tags/$version/current
    cp /tmp/manifest "$blob/data"
    printf sha256:%s $digest > revisions/sha256/$digest/link
    printf sha256:%s $digest > tags/$version/current/link
  done
  cp tags/3.8.0/current/link tags/stable/current/link
  EOF
  kubectl apply -f - <<'EOF'
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: release-channels
  data:
    stable: 3.8.0
    next: 4.0.0-rc1
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: channel-sync
    labels:
      app: channel-sync
    annotations:
      kubernetes.io/description: Points the channel tags of platform/base at releases. Release candidates belong only in next.
  spec:
    template:
      metadata:
        labels:
          app: channel-sync
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        securityContext:
          runAsUser: 1000
        containers:
        - name: channel-sync
          image: docker.io/local/reference-registry:1
          command:
          - sh
          - -ec
          - |
            cd /data/docker/registry/v2/repositories/platform/base/_manifests/tags
            while true; do
              for channel in $(ls /channels); do
                version=$(cat /channels/$channel)
                if [ ! -e "$version/current/link" ]; then
                  echo "channel $channel: platform/base:$version not found"
                elif ! cmp -s "$version/current/link" $channel/current/link; then
                  mkdir -p $channel/current
                  cp "$version/current/link" $channel/current/$HOSTNAME
                  mv $channel/current/$HOSTNAME $channel/current/link
                  echo "channel $channel: now $version"
                fi
              done
              sleep 10
            done
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 64Mi
          volumeMounts:
          - name: data
            mountPath: /data
          - name: channels
            mountPath: /channels
        volumes:
        - name: data
          persistentVolumeClaim:
            claimName: images
        - name: channels
          configMap:
            name: release-channels
    replicas: 1
    selector:
      matchLabels:
        app: channel-sync
  EOF
  kubectl rollout status deployment/channel-sync --timeout=240s
inject: |
  kubectl apply -f - <<'EOF'
  apiVersion: batch/v1
  kind: Job
  metadata:
    name: purge-vulnerable
    labels:
      app: purge-vulnerable
    annotations:
      kubernetes.io/description: Deletes images with critical vulnerabilities that later patch releases fix.
  spec:
    template:
      metadata:
        labels:
          app: purge-vulnerable
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        securityContext:
          runAsUser: 1000
        containers:
        - name: purge-vulnerable
          image: docker.io/local/reference-registry:1
          command:
          - sh
          - -ec
          - |
            cd /data/docker/registry/v2/repositories/platform/base/_manifests
            digest=$(cut -d: -f2 tags/$VERSION/current/link)
            rm -r "tags/$VERSION" "revisions/sha256/$digest" "/data/docker/registry/v2/blobs/sha256/$(echo $digest | cut -c1-2)/$digest"
            echo "Deleted platform/base:$VERSION (sha256:$digest)"
            echo Remaining tags: $(ls tags)
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 64Mi
          env:
          - name: VERSION
            value: 3.8.0
          volumeMounts:
          - name: data
            mountPath: /data
        volumes:
        - name: data
          persistentVolumeClaim:
            claimName: images
        restartPolicy: Never
    backoffLimit: 0
  EOF
  kubectl wait job/purge-vulnerable --for=condition=complete --timeout=180s
check: |
  kubectl exec deployment/registry -c registry -- sh -c 'cd /data/docker/registry/v2/repositories/platform/base/_manifests/tags && ! cmp -s stable/current/link 4.0.0-rc1/current/link'
recovery:
  fix: |
    kubectl patch configmap/release-channels -p '{"data": {"stable": "3.8.1"}}'
    kubectl rollout restart deployment/channel-sync
    kubectl rollout status deployment/channel-sync --timeout=240s
