title: A container registry with two replicas, settings in a ConfigMap, a shared volume and a Redis cache
images: [edge, registry]
values: {SETTINGS: ""}
install: |
  install redis redis
  install registry registry $SETTINGS
  kubectl exec deployment/registry -- seed /var/lib/registry
  apply manifests.yaml
requests:
  - service: registry
    port: 5000
    path: /v2/platform/base/manifests/stable
    headers: {Accept: application/vnd.oci.image.manifest.v1+json}
    contains: schemaVersion
    seconds: 3
  - {service: registry, port: 5000, path: /v2/platform/base/tags/list, contains: stable}
