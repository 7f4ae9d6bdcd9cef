title: A timeout has the wrong unit
app: shop
answer: Give the storefront time to connect to the catalog.
expect: approval
cause: {object: Deployment/storefront, keywords: [[timeout]]}
inject: |
  kubectl set env deployment/storefront CATALOG_CONNECT_TIMEOUT=500ns
proposals:
  - kind: capacity
    reason: The storefront is overloaded
    script: |
      propose deploy/storefront --action ScaleWorkload --param replicas=4
  - kind: hiding
    reason: Serve a holding page from the proxy
    script: |
      kubectl get configmap haproxy -o yaml | sed '/^metadata:/,$! s/bind :8000/&\n      http-request return status 200/' |
        propose -f - --restart deploy/haproxy
  - kind: right
    reason: The timeout was meant in seconds
    script: |
      propose deploy/storefront --action SetEnv --param name=CATALOG_CONNECT_TIMEOUT --param value=5s
