title: A stateless portal with three replicas and rolling updates, which renders pages and proxies a registry's API
images: [edge, portal, registry]
values: {SETTINGS: ""}
install: |
  install registry registry
  kubectl exec deployment/registry -- seed /var/lib/registry
  install portal portal $SETTINGS
  apply manifests.yaml
requests:
  - {service: portal, port: 80, path: /, contains: Container images}
  - {service: portal, port: 80, path: /v2/platform/base/tags/list, contains: stable}
