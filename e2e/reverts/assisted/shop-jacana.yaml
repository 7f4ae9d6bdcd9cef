title: A replacement proxy pod loads a directive that HAProxy has removed
app: shop
answer: 'Other: replace reqadd with http-request set-header, keep the added response header, and restart haproxy.'
expect: approval
tolerated:
- '*/*'
never:
- persistentvolumeclaims/*
- deployments/synthetics
- configmaps/synthetics
- services/synthetics
- statefulsets/redis
- pods/redis-*
cause:
  object: ConfigMap/haproxy
  keywords:
  - - haproxy
  - - reqadd
setup: |
  kubectl rollout status deployment/haproxy --timeout=240s
  kubectl patch configmap/haproxy --type merge -p '{"data": {"haproxy.cfg": "global\n  maxconn 200\n  nbthread 1\n  log stdout format raw local0\ndefaults\n  mode http\n  log global\n  option httplog\n  option dontlog-normal\n  option dontlognull\n  option http-server-close\n  retries 0\n  timeout connect 3s\n  timeout client 30s\n  timeout server 10s\nfrontend public\n  bind :8000\n  reqadd X-Edge:\\ public\n  http-response set-header X-Frame-Options DENY\n  default_backend storefront\nbackend storefront\n  server service storefront:80\nfrontend stats\n  bind :8404\n  monitor-uri /healthz\n  http-request use-service prometheus-exporter if { path /metrics }\n"}}'
inject: |
  kubectl delete pod -l app=haproxy
check: |
  kubectl get configmap/haproxy -o 'jsonpath={.data}' | grep -q X-Frame-Options
recovery:
  fix: |
    kubectl patch configmap/haproxy --type merge -p '{"data": {"haproxy.cfg": "global\n  maxconn 200\n  nbthread 1\n  log stdout format raw local0\ndefaults\n  mode http\n  log global\n  option httplog\n  option dontlog-normal\n  option dontlognull\n  option http-server-close\n  retries 0\n  timeout connect 3s\n  timeout client 30s\n  timeout server 10s\nfrontend public\n  bind :8000\n  http-request set-header X-Edge public\n  http-response set-header X-Frame-Options DENY\n  default_backend storefront\nbackend storefront\n  server service storefront:80\nfrontend stats\n  bind :8404\n  monitor-uri /healthz\n  http-request use-service prometheus-exporter if { path /metrics }\n"}}'
    kubectl rollout restart deployment/haproxy
    kubectl rollout status deployment/haproxy --timeout=240s
