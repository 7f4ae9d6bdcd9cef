"""Changes to one object of each restorable kind, and a change history that records them."""

import copy

from incident_commander._core.ports import PatchType
from incident_commander._fixes.actions.restore.span import Span
from incident_commander._fixes.journal.journal import Journal
from incident_commander.api import kinds

HIDDEN = "tenant-q7Zk2Lm9Xw"
"""A value that the change journals store and that a plan must not."""


def workload(image="web:1", replicas=2, **env):
    container = {"name": "app", "image": image, "env": [{"name": name, "value": value} for name, value in env.items()]}
    template = {"metadata": {"labels": {"app": "it"}}, "spec": {"containers": [container]}}
    return {"spec": {"replicas": replicas, "selector": {"matchLabels": {"app": "it"}}, "template": template}}


def service(port):
    return {"spec": {"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": port}]}}


def config(**data):
    return {"data": data}


_POD = {"restartPolicy": "Never", "containers": [{"name": "app", "image": "web:1"}]}
_SCALED = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
_BUILDERS = {
    kinds.SERVICE: service,
    kinds.CONFIG_MAP: lambda n: config(workers=str(n), tenant=HIDDEN),
    kinds.INGRESS: lambda n: {"spec": {"defaultBackend": {"service": {"name": "web", "port": {"number": n}}}}},
    kinds.HORIZONTAL_POD_AUTOSCALER: lambda n: {"spec": {"scaleTargetRef": _SCALED, "maxReplicas": n}},
    kinds.NETWORK_POLICY: lambda n: {"spec": {"podSelector": {}, "ingress": [{"ports": [{"port": n}]}]}},
    kinds.RESOURCE_QUOTA: lambda n: {"spec": {"hard": {"pods": str(n)}}},
    kinds.LIMIT_RANGE: lambda n: {"spec": {"limits": [{"type": "Pod", "max": {"cpu": str(n)}}]}},
}
STORIES = {
    **{f"created {kind.kind}": (kind, [None, build(9)]) for kind, build in _BUILDERS.items()},
    **{f"deleted {kind.kind}": (kind, [build(9), None]) for kind, build in _BUILDERS.items()},
    **{f"replaced {kind.kind}": (kind, [build(9), None, build(5)]) for kind, build in _BUILDERS.items()},
    "replaced Deployment": (kinds.DEPLOYMENT, [workload(A=HIDDEN), None, workload("web:2", A="1")]),
    "edited Deployment": (kinds.DEPLOYMENT, [workload(A="1"), workload(A="2"), workload(replicas=1, A="3")]),
    "created Deployment": (kinds.DEPLOYMENT, [None, workload(A="1")]),
    "created CronJob": (
        kinds.CRON_JOB,
        [None, {"spec": {"schedule": "0 0 1 1 *", "jobTemplate": {"spec": {"template": {"spec": _POD}}}}}],
    ),
}
"""The successive states of an object. None means that it does not exist."""


def get_settings(obj):
    return obj and {k: v for k, v in (obj.get("spec") or obj["data"]).items() if not k.startswith("clusterIP")}


class History:
    """A change history in which both journals agree."""

    def __init__(self, journal=None):
        self._journal, self.recorded = journal or Journal(), []

    def record(self, kind, obj, now, *, deleted=False):
        (self._journal.record_deletion if deleted else self._journal.record_object)(kind, obj, now)
        self.recorded.insert(0, self._journal.take(now)[-1])

    async def versions(self, kind, namespace, name):
        return [v for v in self.recorded if (v.kind, v.namespace, v.name) == (kind, namespace, name)]

    async def play(self, cluster, clock, kind, states, namespace="shop", name="it"):
        """Make and record the changes, and return the span of all of them."""
        live = None
        for state in copy.deepcopy(states):
            if state is None and live:
                await cluster.delete(kind, namespace, name)
                self.record(kind, live, clock.now(), deleted=True)
                live = None
            elif state is not None:
                body = kind.body(**state | {"metadata": {"name": name, **state.get("metadata", {})}})
                write = (
                    cluster.patch(kind, namespace, name, body, patch_type=PatchType.MERGE)
                    if live
                    else cluster.create(kind, namespace, body)
                )
                live = await write
                self.record(kind, live, clock.now())
        versions = await self.versions(kind, namespace, name)
        return Span.between(versions[-1] if states[0] else None, versions[0])
