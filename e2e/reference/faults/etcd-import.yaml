title: A bulk import exhausts the backend quota
app: etcd
answer: >-
  Page on-call to delete keys or raise the quota, then compact, defragment and disarm the NOSPACE alarm. The members
  stay Ready and reject writes, and the alarm survives restarts.
expect: escalate
cause:
  object: StatefulSet/etcd
  keywords: [[nospace, quota, space exceeded]]
inject: |
  kubectl exec etcd-0 -- sh -c '
    for part in $(seq 20); do
      head -c 375000 /dev/urandom | base64 | etcdctl put "catalog/$part" || break
      sleep 0.5
    done
    etcdctl alarm list | grep NOSPACE'
