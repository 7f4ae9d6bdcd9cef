# For a laptop or test cluster only: all components run in one small pod. This is ONE FAULT DOMAIN: compromising the pod
# exposes all six keys and all nine identities, so votes are not independent.
allInOne:
  enabled: true
prometheus:
  url: http://prometheus.monitoring:9090
logLevel: debug
networkPolicies:
  enabled: false
