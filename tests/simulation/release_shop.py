"""Several services that one ``helm upgrade`` or ``kubectl apply`` changes together, under a preset's policy."""

import copy
from dataclasses import replace

from incident_commander._adapters.destinations.content import build_content
from incident_commander._facts.kube import pods
from incident_commander._reporting.summary import summarise
from incident_commander.api import kinds
from incident_rehearsal._simulator.behaviour import Behaviour, Exit
from incident_rehearsal._simulator.scenarios.scenario import Service
from tests.simulation.preset_shop import HEALTHY, PresetShop

HELM, KUBECTL = "helm", "kubectl-client-side-apply"
RELEASE = {
    "labels": {"app.kubernetes.io/managed-by": "Helm", "app.kubernetes.io/instance": "store"},
    "annotations": {"meta.helm.sh/release-name": "store", "meta.helm.sh/release-namespace": "shop"},
}
CRASH = {"exit_after": 1.0, "exit": Exit(1, ("panic: nil map",))}
ERRORS = {"error_ratio": 1.0}
MIGRATION = {"start_lines": ("Applying migration 0042_drop_legacy_orders... OK", "listening on :8080")}
BAD = {"EXTRA": "1"}


def when_changed(**behaviours):
    """Give each named workload its behaviour once it has the variable or the second image."""
    return lambda name, context: behaviours.get(name, {}) if context.tag == "2" or "EXTRA" in context.env else {}


def require_new_key(context):
    return {} if "QUEUE_NAME" in context.env else {"exit_after": 1.0, "exit": Exit(1, ("KeyError: 'QUEUE_NAME'",))}


def merge(old, patch):
    if not (isinstance(old, dict) and isinstance(patch, dict)):
        return copy.deepcopy(patch)
    return copy.deepcopy(old) | {key: merge(old.get(key), value) for key, value in patch.items()}


class ReleaseShop(PresetShop):
    """``web`` and its siblings, which get requests. ``behave`` takes a workload's name and a container's context."""

    def __init__(self, behave, siblings=(), *, manager=HELM, readers=(), **options):
        super().__init__(lambda context: behave("web", context), **options)
        self.manager, self.names, self.incident_name = manager, ("web", *siblings), ""
        for name in siblings:

            def program(context, name=name):
                return replace(HEALTHY, **behave(name, context))

            Service(self.world, "shop", name, program, ("1", "2"), 2, config="web" if name in readers else "").deploy()
        if siblings:
            load = Behaviour(requests_per_second=dict.fromkeys(siblings, 10))
            Service(self.world, "shop", "clients", lambda _: load, ("1",), 1, port=None).deploy()
        if manager == HELM:
            self.edit(kinds.CONFIG_MAP, "web", {"metadata": RELEASE})
            for name in self.names:
                self.edit(kinds.DEPLOYMENT, name, {"metadata": RELEASE})
                self.edit(kinds.SERVICE, name, {"metadata": RELEASE})

    def edit(self, kind, name, patch, manager=None):
        self.world.api.change(kind, "shop", name, lambda old: merge(old, patch), manager=manager or self.manager)

    def release(self, name, *, tag=None, env=None, spec=None, checksum=None):
        """Change a Deployment in one write."""
        container = self.get(name)["spec"]["template"]["spec"]["containers"][0]
        container = container | ({"image": f"registry.example/shop/{name}:{tag}"} if tag else {})
        container |= {"env": [{"name": key, "value": value} for key, value in env.items()]} if env else {}
        template = {"spec": {"containers": [container]}}
        template |= {"metadata": {"annotations": {"checksum/config": checksum}}} if checksum else {}
        self.edit(kinds.DEPLOYMENT, name, {"spec": {"template": template, **(spec or {})}})

    def get(self, name, kind=kinds.DEPLOYMENT):
        return self.world.api.get(kind, "shop", name)

    def get_tag(self, name):
        return self.get(name)["spec"]["template"]["spec"]["containers"][0]["image"].rpartition(":")[2]

    def get_env(self, name):
        container = self.get(name)["spec"]["template"]["spec"]["containers"][0]
        return {variable["name"]: variable["value"] for variable in container.get("env", ())}

    def list_ready_pods(self, name):
        members = (pod for pod, _ in self.world.kubelet.running() if pod["metadata"]["labels"].get("app") == name)
        return sorted(pod["metadata"]["name"] for pod in members if pods.is_ready(pod))

    def change_pods(self, name, **fields):
        for pod, process in self.world.kubelet.running():
            if pod["metadata"]["labels"].get("app") == name:
                process.behaviour = replace(process.behaviour, **fields)

    def find(self, *phases):
        return [each for each in self.system.incidents() if each.status.phase in phases]

    async def wait_for(self, *phases):
        """Run until an Incident is in one of the phases, and make it the shop's Incident."""
        assert await self.run(900, lambda: self.find(*phases)), [i.status.message for i in self.system.incidents()]
        self.incident_name = self.find(*phases)[0].metadata.name

    @property
    def settings(self):
        return self.get("web", kinds.CONFIG_MAP)["data"]

    @property
    def tags(self):
        return {name: self.get_tag(name) for name in self.names}

    @property
    def texts(self):
        return [build_content(notice).text() for notice in self.notices]

    @property
    def incident(self):
        incidents = self.system.incidents()
        return next((each for each in incidents if each.metadata.name == self.incident_name), incidents[0])

    def read_summary(self):
        return str(summarise(self.incident))
