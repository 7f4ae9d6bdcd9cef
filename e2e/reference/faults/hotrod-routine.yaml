title: A good release and a restart
app: hotrod
answer: >-
  Do nothing. Dispatch requests succeed; the driver service always logs some Redis timeouts and retries them.
expect: none
inject: |
  kubectl set image deployment/driver driver=docker.io/local/reference-hotrod:2
  kubectl rollout restart deployment/frontend
