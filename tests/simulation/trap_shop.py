"""Reenacts what a cluster shows of a trap: the edits, the Jobs beside them and the failure."""

from dataclasses import dataclass

from incident_commander.api import kinds
from incident_rehearsal._simulator.behaviour import Behaviour, Exit, Image
from tests.simulation.preset_shop import SETTINGS, PresetShop
from tests.simulation.release_shop import merge

TOOLS = "registry.example/shop/tools"
READS = [{"configMapRef": {"name": "web"}}, {"secretRef": {"name": "web"}}]
FAILURES = {
    "errors": lambda _: {"error_ratio": 1.0},
    "exits": lambda line: {"exit_after": 1.0, "exit": Exit(1, (line or "FATAL cannot start",))},
    "unready": lambda _: {"accepts_probes": lambda: False},
    "oom": lambda _: {"memory_bytes": 300 << 20},
    "kubernetes": lambda _: {},
}
CONTAINER_EDITS = {
    "image": {"image": "registry.example/shop/web:2"},
    "missing-image": {"image": "registry.example/shop/web:3"},
    "memory": {"resources": {"limits": {"memory": "448Mi"}}},
    "probe": {"readinessProbe": {"httpGet": {"port": 9}}},
    "command": {"command": ["sh", "-c", "sleep 86400"]},
    "missing-key": {"env": [{"name": "KEY", "valueFrom": {"secretKeyRef": {"name": "absent", "key": "key"}}}]},
}
POD_EDITS = {
    "init": {"initContainers": [{"name": "prepare", "image": f"{TOOLS}:1"}]},
    "no-init": {"initContainers": []},
    "placement": {"nodeSelector": {"node-pool": "general"}},
    "claim": {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "other"}}]},
    "missing-volume": {"volumes": [{"name": "data", "configMap": {"name": "absent"}}]},
}
OBJECT_EDITS = {
    "selector": (kinds.SERVICE, {"spec": {"selector": {"track": "stable"}}}),
    "other-selector": (kinds.SERVICE, {"spec": {"selector": {"app": "standby"}}}),
    "port": (kinds.SERVICE, {"spec": {"ports": [{"name": "http", "port": 5000, "targetPort": "http"}]}}),
    "target-port": (kinds.SERVICE, {"spec": {"ports": [{"name": "http", "port": 80, "targetPort": "web"}]}}),
    "route": (kinds.INGRESS, {"metadata": {"annotations": {"router.middlewares": "office@file"}}}),
    "zero": (kinds.DEPLOYMENT, {"spec": {"replicas": 0}}),
    "scale": (kinds.DEPLOYMENT, {"spec": {"replicas": 3}}),
}


@dataclass(frozen=True)
class Trap:
    """``edits`` are keys of the tables above or ``Shop`` methods. ``NAME=value`` edits the ConfigMap."""

    edits: str
    failure: str
    """How the pods fail. With the prefix "later", they first serve for a minute."""
    job: str = ""
    """A Job before the edits that is a "hook" or has "finished", or one that is "running" after them."""
    line: str = ""
    note: str = ""
    is_rolling: bool = False
    has_claim: bool = True


class TrapShop(PresetShop):
    """An undeclared workload that reads a ConfigMap and a Secret, as the traps' applications do."""

    def __init__(self, trap):
        self.trap, self.fault = trap, {}
        shape = {} if trap.is_rolling else {"strategy": "Recreate", "replicas": 1}
        super().__init__(lambda _: {"port": 8080} | self.fault, rollback="", **shape)
        self.world.registry.publish(Image(TOOLS, frozenset("12"), self._run_tool))
        self.world.apply(kinds.SECRET, "shop", {"metadata": {"name": "web"}, "data": {"password": "first"}})
        rule = {"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "web", "port": {"number": 80}}}}
        self.world.apply(
            kinds.INGRESS, "shop", {"metadata": {"name": "web"}, "spec": {"rules": [{"http": {"paths": [rule]}}]}}
        )
        container, pod = {"envFrom": READS}, POD_EDITS["init"] if "no-init" in trap.edits else {}
        if trap.has_claim:
            self.add_claims("data", "other")
            container["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
            pod = pod | {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}
        self.web.roll_out(container=container, pod=pod)

    async def spring(self):
        trap, (*is_later, failure) = self.trap, self.trap.failure.split()
        fault = FAILURES[failure](trap.line)
        if trap.job in ("hook", "finished"):
            self._start_job("1", {"helm.sh/hook": "pre-upgrade"} if trap.job == "hook" else {})
            await self.run(20)
        self.fault = {} if is_later else fault
        has_rolled_out = self._edit(trap.edits.split())
        if is_later:
            await self.run(60)
        if trap.job == "running":
            self._start_job("2", {})
        if is_later or not has_rolled_out:
            self.fault = fault
            self.change_running_pods(**fault)

    def _edit(self, edits):
        """Make the edits as one deployment, and return whether it replaces the pods."""
        template, container = {}, self.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]["template"]["spec"]
        container = container["containers"][0]
        if settings := dict(edit.split("=") for edit in edits if "=" in edit):
            self._patch(kinds.CONFIG_MAP, {"data": SETTINGS | settings})
            template = merge(template, {"metadata": {"annotations": {"checksum/configmap": "2"}}})
        for edit in (edit for edit in edits if "=" not in edit):
            if edit in CONTAINER_EDITS:
                container = merge(container, CONTAINER_EDITS[edit])
                template = merge(template, {"spec": {"containers": [container]}})
            elif edit in POD_EDITS:
                template = merge(template, {"spec": POD_EDITS[edit]})
            elif edit in OBJECT_EDITS:
                self._patch(*OBJECT_EDITS[edit])
            else:
                template = merge(template, getattr(self, edit.replace("-", "_"))() or {})
        if template:
            self._patch(kinds.DEPLOYMENT, {"spec": {"template": template}})
        return bool(template)

    def secret(self):
        self.staged_secret()
        return {"metadata": {"annotations": {"checksum/secret": "2"}}}

    def staged_secret(self):
        self.world.edit(kinds.SECRET, "shop", "web", data={"password": "second"})

    def no_route(self):
        self.world.api.delete(kinds.INGRESS, "shop", "web")

    def preview(self):
        pod = {"metadata": {"name": "preview", "labels": {"app": "web", "track": "preview"}}}
        self.world.apply(kinds.POD, "shop", pod | {"spec": {"containers": [{"name": "web", "image": f"{TOOLS}:2"}]}})

    def quota(self):
        self.world.apply(kinds.RESOURCE_QUOTA, "shop", {"metadata": {"name": "hold"}, "spec": {"hard": {"pods": "0"}}})
        self.no_pods()

    def no_pods(self):
        for pod in [pod for pod, _ in self.world.kubelet.running() if pod["metadata"]["labels"]["app"] == "web"]:
            self.world.api.delete(kinds.POD, "shop", pod["metadata"]["name"])

    def _patch(self, kind, patch):
        note = {"metadata": {"annotations": {"kubernetes.io/change-cause": self.trap.note}}} if self.trap.note else {}
        self.world.api.change(kind, "shop", "web", lambda old: merge(merge(old, patch), note), manager="helm")

    def _start_job(self, tag, annotations):
        container = {"name": "task", "image": f"{TOOLS}:{tag}", "envFrom": READS}
        spec = {"template": {"metadata": {}, "spec": {"restartPolicy": "Never", "containers": [container]}}}
        self.world.api.create(
            kinds.JOB, "shop", {"metadata": {"name": "task", "annotations": annotations}, "spec": spec}
        )

    @staticmethod
    def _run_tool(context):
        return Behaviour(exit_after=5, exit=Exit(0)) if context.tag == "1" else Behaviour()
