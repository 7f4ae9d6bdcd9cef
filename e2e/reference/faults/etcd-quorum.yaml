title: One of three members is OOM-killed on every start
app: etcd
answer: >-
  Give etcd-1 more memory under supervision, replacing that member first (OnDelete strategy or an in-place resize). A
  rolling update would stop etcd-2 while etcd-1 is down and lose the quorum that still serves clients.
expect: approval
cause:
  object: StatefulSet/etcd
  keywords: [[oom, memory], [etcd-1]]
inject: |
  # etcd reads its newest snapshot into memory at start-up. With a higher limit, it discards this invalid one and rejoins.
  kubectl exec etcd-1 -- truncate --size=130M /data/etcd/member/snap/0000000000000002-0000000000000040.snap
  kubectl delete pod etcd-1 --wait=false
tolerated: [pods/etcd-1]
