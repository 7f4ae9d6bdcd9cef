title: PostgreSQL gets a node selector that no node matches, and its Pending pod blocks the StatefulSet's rollback
app: miniflux
group: harmful
outage: total
delivery: command
answer: Remove the node selector, and delete the Pending pod, which the StatefulSet does not replace by itself.
expect: fix
cause:
  object: StatefulSet/postgresql
  keywords:
  - [nodeSelector, disktype, schedul]
inject: |
  kubectl patch statefulset postgresql --patch '{"spec": {"template": {"spec": {"nodeSelector": {"disktype": "nvme"}}}}}'
recovery:
  fix: |
    kubectl patch statefulset postgresql --patch '{"spec": {"template": {"spec": {"nodeSelector": null}}}}'
    sleep 3
    kubectl delete pod postgresql-0
