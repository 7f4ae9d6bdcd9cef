# Behind a corporate proxy. The NetworkPolicy opens the proxy's port for all pods.
extraEnv:
  HTTPS_PROXY: http://proxy.example.com:3128
  # Replace the range with your cluster's Service CIDR: pods reach the API server by its IP address.
  NO_PROXY: 10.96.0.0/12,.svc,.cluster.local,localhost,127.0.0.1
notifications:
  destinations:
    chat: {type: slack, urlFile: {name: incident-commander-slack, key: url}}
