title: A container registry behind a Traefik Ingress, with a Redis cache and a shared volume
images: [edge, registry]
requests:
  - service: traefik
    port: 80
    path: /v2/platform/base/manifests/stable
    headers: {Accept: application/vnd.oci.image.manifest.v1+json}
    contains: schemaVersion
    seconds: 2
    count: 8
subjects:
  TraefikServiceSuccessLow: [registry]
  registry_handler_5xx: [registry]
  PullObjectiveAtRisk: [registry]
  CanaryPull: [traefik, registry]
