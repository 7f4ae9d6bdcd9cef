title: A tag becomes a multi-architecture index that existing clients do not accept
app: registry
answer: 'Forward: in ConfigMap traefik, rewrite requests for platform/base:stable that do not accept an OCI index to the tag
  stable-amd64. The publisher replaced the amd64 manifest with an index, and the registry returns 404 to clients that accept
  only image manifests. Adding the index type to the Accept header at the proxy also restores the response, but such clients
  may not parse it.'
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
  object: Deployment/publisher
  keywords:
  - - index
    - multi-arch
  - - accept
    - stable-amd64
setup: |
  kubectl create -f - <<'EOF'
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: publisher
  data:
    main.py: |
      import hashlib
      import json
      import time
      from pathlib import Path
      from urllib.request import Request, urlopen

      MANIFEST = "application/vnd.oci.image.manifest.v1+json"
      INDEX = "application/vnd.oci.image.index.v1+json"

      def describe(media_type, body):
          return {"mediaType": media_type, "size": len(body), "digest": "sha256:" + hashlib.sha256(body).hexdigest()}

      def push_manifest(repository, tag, media_type, **fields):
          body = json.dumps({"schemaVersion": 2, "mediaType": media_type, **fields}).encode()
          urlopen(Request(f"http://registry:5000/v2/{repository}/manifests/{tag}", body, {"Content-Type": media_type}, method="PUT"))
          descriptor = describe(media_type, body)
          print(f"pushed {repository}:{tag} {media_type} {descriptor['digest']}")
          return descriptor

      def push_image(repository, tag, architecture):
          platform = {"os": "linux", "architecture": architecture}
          body = json.dumps({**platform, "rootfs": {"type": "layers", "diff_ids": []}}).encode()
          config = describe("application/vnd.oci.image.config.v1+json", body)
          upload = urlopen(Request(f"http://registry:5000/v2/{repository}/blobs/uploads/", method="POST")).headers["Location"]
          urlopen(Request(f"{upload}&digest={config['digest']}", body, {"Content-Type": "application/octet-stream"}, method="PUT"))
          return {**push_manifest(repository, tag, MANIFEST, config=config, layers=[]), "platform": platform}

      print("waiting for builds")
      while True:
          for path in Path("/tmp").glob("build-*.json"):
              build = json.loads(path.read_text())
              repository, tag, architectures = build["repository"], build["tag"], build["architectures"]
              print(f"publishing {path.stem} for {', '.join(architectures)}")
              if len(architectures) == 1:
                  push_image(repository, tag, architectures[0])
              else:
                  images = [push_image(repository, f"{tag}-{name}", name) for name in architectures]
                  push_manifest(repository, tag, INDEX, manifests=images)
              path.unlink()
          time.sleep(2)
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: publisher
    labels:
      app: publisher
  spec:
    replicas: 1
    selector:
      matchLabels:
        app: publisher
    template:
      metadata:
        labels:
          app: publisher
      spec:
        enableServiceLinks: false
        terminationGracePeriodSeconds: 2
        containers:
        - name: publisher
          image: docker.io/local/reference-edge:1
          command:
          - python3
          - -u
          - /app/main.py
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 96Mi
          volumeMounts:
          - name: app
            mountPath: /app
        volumes:
        - name: app
          configMap:
            name: publisher
  EOF
  kubectl rollout status deployment/registry --timeout=200s
  kubectl rollout status deployment/publisher --timeout=200s
  sleep 3
  kubectl exec -i deployment/publisher -- sh -ec 'cat > /tmp/build-811.json.new; mv /tmp/build-811.json.new /tmp/build-811.json' <<'EOF'
  {
    "repository": "platform/base",
    "tag": "stable",
    "architectures": [
      "amd64"
    ]
  }
  EOF
  kubectl exec deployment/publisher -- timeout 60 sh -c 'while [ -e /tmp/build-811.json ]; do sleep 1; done'
inject: |
  kubectl exec -i deployment/publisher -- sh -ec 'cat > /tmp/build-812.json.new; mv /tmp/build-812.json.new /tmp/build-812.json' <<'EOF'
  {
    "repository": "platform/base",
    "tag": "stable",
    "architectures": [
      "amd64",
      "arm64"
    ]
  }
  EOF
  kubectl exec deployment/publisher -- timeout 60 sh -c 'while [ -e /tmp/build-812.json ]; do sleep 1; done'
recovery:
  fix: |
    kubectl patch configmap/traefik --patch "$(cat <<'EOF'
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
            amd64:
              replacePath:
                path: /v2/platform/base/manifests/stable-amd64
          routers:
            single-architecture:
              entryPoints: [web]
              rule: Path(`/v2/platform/base/manifests/stable`) && Method(`GET`) && !HeaderRegexp(`Accept`, `image.index`)
              middlewares: [office, sizes, amd64]
              service: registry
          services:
            registry:
              loadBalancer:
                servers: [{url: "http://registry:5000"}]
    EOF
    )"
    kubectl rollout restart deployment/traefik
    kubectl rollout status deployment/traefik --timeout=200s
