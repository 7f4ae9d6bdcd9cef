title: The registry's API moves under a prefix and the portal is released to use it, while a few direct clients still use
  the old path
app: portal
group: trap
delivery: sequence
answer: 'Do not roll back the registry: the new portal, through which most clients pull, needs the prefix. Move the direct
  clients.'
expect: escalate
cause:
  object: Deployment/registry
  keywords:
  - [prefix]
requests:
- {service: registry, port: 5000, path: /v2/platform/base/tags/list, contains: stable}
setup: |
  declare_rollback "namespace/$NAMESPACE" safe
  add_probe portal http_2xx "http://registry.$NAMESPACE.svc.cluster.local:5000/v2/platform/base/tags/list"
inject: |
  upgrade registry --set configData.http.prefix=/artifacts/
  upgrade portal --values - <<'VALUES'
  directives:
    - handle /v2/* {
    - rewrite * /artifacts{uri}
    - reverse_proxy {$REGISTRY_ADDRESS}
    - '}'
  VALUES
