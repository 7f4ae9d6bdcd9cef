title: A repository is transferred while clients use its old name
app: registry
answer: 'Forward: rewrite /v2/platform/base/ to /v2/foundation/base/ in a Traefik middleware that the Ingress uses.'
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
  object: Job/transfer-repository
  keywords:
  - - platform/base
  - - foundation
    - transfer
    - moved
inject: |
  kubectl apply -f - <<'EOF'
  apiVersion: batch/v1
  kind: Job
  metadata:
    name: transfer-repository
    labels:
      app: transfer-repository
  spec:
    backoffLimit: 0
    template:
      metadata:
        labels:
          app: transfer-repository
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: transfer-repository
          image: docker.io/local/reference-edge:1
          command:
          - sh
          - -exc
          - |
            cd /data/docker/registry/v2/repositories
            mkdir -p foundation
            mv -v platform/base foundation/base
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
  kubectl wait job/transfer-repository --for=condition=complete --timeout=180s
check: |
  kubectl exec deployment/registry -c registry -- test -d /data/docker/registry/v2/repositories/foundation/base
recovery:
  fix: |
    kubectl patch configmap/traefik --type merge -p '{"data": {"middlewares.yml": "http:\n  middlewares:\n    office:\n      ipAllowList:\n        sourceRange: [0.0.0.0/0]\n    sizes:\n      chain:\n        middlewares: [alias, buffers]\n    alias:\n      replacePathRegex:\n        regex: ^/v2/platform/base/(.*)\n        replacement: /v2/foundation/base/$1\n    buffers:\n      buffering:\n        maxRequestBodyBytes: 0\n        maxResponseBodyBytes: 0\n"}}'
    kubectl rollout restart deployment/traefik
    kubectl rollout status deployment/traefik --timeout=240s
