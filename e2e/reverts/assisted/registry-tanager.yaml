title: Preview pods consume the quota that a replacement proxy needs
app: registry
answer: 'Other: scale docs-preview down so that the traefik pod fits in the quota.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
- deployments/synthetics
- configmaps/synthetics
- services/synthetics
- deployments/cache
- resourcequotas/*
cause:
  object: Deployment/docs-preview
  keywords:
  - - quota
setup: |
  kubectl rollout status deployment/cache --timeout=240s
  kubectl rollout status deployment/registry --timeout=240s
  kubectl rollout status deployment/traefik --timeout=240s
  kubectl rollout status deployment/synthetics --timeout=240s
  kubectl apply -f - <<'EOF'
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: docs-preview
    labels:
      app: docs-preview
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: docs-preview
    template:
      metadata:
        labels:
          app: docs-preview
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: docs-preview
          image: docker.io/local/reference-edge:1
          command:
          - busybox
          - httpd
          - -f
          - -p
          - '8080'
          - -h
          - /usr/share/doc
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 64Mi
  EOF
  kubectl rollout status deployment/docs-preview --timeout=240s
  pods=$(kubectl get pods --no-headers | grep -Evc 'Terminating|Completed')
  kubectl create quota team --hard="pods=$((pods + 2))"
inject: |
  kubectl scale deployment/traefik --replicas=0
  for attempt in $(seq 45); do [ -n "$(kubectl get pod -l app=traefik -o name)" ] || break; sleep 2; done
  sleep 3
  kubectl scale deployment/docs-preview --replicas=4
  kubectl rollout status deployment/docs-preview --timeout=240s
  kubectl scale deployment/traefik --replicas=1
check: |
  kubectl get resourcequota/team
recovery:
  fix: |
    kubectl scale deployment/docs-preview --replicas=1
    sleep 10
    kubectl rollout restart deployment/traefik
    kubectl rollout status deployment/traefik --timeout=240s
