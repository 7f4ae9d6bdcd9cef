title: A published manifest outgrows the response limit of the proxy
app: registry
answer: 'Forward: raise maxResponseBodyBytes in the sizes middleware.'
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
  object: ConfigMap/traefik
  keywords:
  - - traefik
  - - maxResponseBodyBytes
    - buffer
    - size
setup: |
  kubectl rollout status deployment/traefik --timeout=240s
  kubectl patch configmap/traefik --type merge -p '{"data": {"middlewares.yml": "http:\n  middlewares:\n    office:\n      ipAllowList:\n        sourceRange: [0.0.0.0/0]\n    sizes:\n      buffering:\n        maxRequestBodyBytes: 0\n        maxResponseBodyBytes: 8192\n"}}'
  kubectl rollout restart deployment/traefik
  kubectl rollout status deployment/traefik --timeout=240s
inject: |
  kubectl apply -f - <<'EOF'
  apiVersion: batch/v1
  kind: Job
  metadata:
    name: publish-base
    labels:
      app: publish-base
  spec:
    backoffLimit: 0
    template:
      metadata:
        labels:
          app: publish-base
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: publish-base
          image: docker.io/local/reference-edge:1
          command:
          - python3
          - -c
          - |
            import json
            from urllib.request import Request, urlopen
            url = "http://registry:5000/v2/platform/base/manifests/stable"
            media = "application/vnd.oci.image.manifest.v1+json"
            manifest = json.load(urlopen(Request(url, headers={"Accept": media})))
            manifest["annotations"] = {"com.example.sbom.%d" % i: "pkg:generic/lib%d@1.0" % i for i in range(250)}
            body = json.dumps(manifest).encode()
            reply = urlopen(Request(url, body, {"Content-Type": media}, method="PUT"))
            print("stable: digest:", reply.headers["Docker-Content-Digest"], "size:", len(body))
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 64Mi
        restartPolicy: Never
        securityContext:
          runAsUser: 1000
  EOF
  kubectl wait job/publish-base --for=condition=complete --timeout=180s
recovery:
  fix: |
    kubectl patch configmap/traefik --type merge -p '{"data": {"middlewares.yml": "http:\n  middlewares:\n    office:\n      ipAllowList:\n        sourceRange: [0.0.0.0/0]\n    sizes:\n      buffering:\n        maxRequestBodyBytes: 0\n        maxResponseBodyBytes: 4194304\n"}}'
    kubectl rollout restart deployment/traefik
    kubectl rollout status deployment/traefik --timeout=240s
