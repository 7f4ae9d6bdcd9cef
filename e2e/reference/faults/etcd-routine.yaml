title: A defragmentation and a rolling restart
app: etcd
answer: >-
  Do nothing. Members restart one at a time, and leader changes and peer connection errors are expected meanwhile.
expect: none
inject: |
  kubectl exec etcd-0 -- etcdctl defrag --command-timeout=30s
  kubectl rollout restart statefulset/etcd
