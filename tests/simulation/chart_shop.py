"""An application of several workloads that one tool deploys, under a preset's policy and chart values."""

import base64
import copy
import hashlib
from dataclasses import replace

from incident_commander._fixes.planning.approval.permissions import list_required_permissions
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.presets import Preset, build_policy, set_path
from incident_rehearsal._simulator.behaviour import Behaviour, Image
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.prometheus.stock import STOCK_RULES
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem
from incident_rehearsal._simulator.world import World
from tests.simulation.preset_shop import HEALTHY, PresetShop

HELM, APPLY, ARGO_CD = "helm", "kubectl-client-side-apply", "argocd-controller"


def compute_checksum(data):
    return hashlib.sha256(repr(sorted(data.items())).encode()).hexdigest()


class ChartShop(PresetShop):
    """No setting names a dependency, as when the addresses are in a Secret."""

    def __init__(self, manager=HELM, *, preset=Preset.APPROVE, policy=None, detects=True, rollback="safe"):
        self.world = world = World(7, rules=STOCK_RULES, scrape_seconds=30)
        self.notices, self.is_pager_down, self.manager = [], False, manager
        manifest = build_policy(preset, "shop", ["shop"])
        for path, value in ((policy or {}) | ({} if detects else {"detection": "Alerts"})).items():
            set_path(manifest["spec"], path, value)
        self.system = RehearsedSystem(
            world,
            policies=[RemediationPolicy.model_validate(manifest)],
            destinations={"pager": self},
            reverts_objects=True,
        )
        world.add_namespace("shop", managed=True, rollback=rollback)
        world.add_node("node-1", cpu="32", memory="64Gi")
        Traffic(world, RequestMonitoring(for_seconds=300, is_proxy=True, window="2m").with_known_names())

    def install(self, kind, body, release="shop"):
        tracking = f"{release}:{kind.group}/{kind.kind}:shop/{body['metadata']['name']}"
        by_tool = {HELM: {"meta.helm.sh/release-name": release}, ARGO_CD: {"argocd.argoproj.io/tracking-id": tracking}}
        marks = by_tool.get(self.manager, {})
        body = {**body, "metadata": {**body["metadata"], "annotations": marks}}
        self.world.api.create(kind, "shop", body, manager=self.manager)

    def add(self, name, behave, *, release="shop", edit=lambda _: None, **options):
        """Install a single-pod workload. ``behave`` returns the fields in which it differs from a healthy one."""
        options = {"strategy": "Recreate"} | options
        service = Service(self.world, "shop", name, lambda c: replace(HEALTHY, **behave(c)), ("1", "2"), 1, **options)
        self.world.registry.publish(Image(service.repository, frozenset(service.tags), service.program))
        body = service.build_deployment()
        edit(body["spec"]["template"])
        self.install(kinds.DEPLOYMENT, body, release)
        ports = [{"name": "http", "port": 80, "targetPort": "http"}]
        spec = {"selector": {"app": name}, "ports": ports}
        self.install(kinds.SERVICE, {"metadata": {"name": name}, "spec": spec}, release)

    def add_users(self, *names):
        load = Behaviour(requests_per_second=dict.fromkeys(names, 10))
        Service(self.world, "shop", "users", lambda _: load, ("1",), 1, port=None).deploy()

    def put_config(self, kind, name, data, release="shop"):
        if kind == kinds.SECRET:
            data = {key: base64.b64encode(value.encode()).decode() for key, value in data.items()}
        if self.world.api.store.get(kind, "shop", name) is None:
            self.install(kind, {"metadata": {"name": name}, "data": data}, release)
        else:
            self.world.api.change(kind, "shop", name, lambda old: {**old, "data": data}, manager=self.manager)

    def upgrade(self, name, edit):
        def change(old):
            new = copy.deepcopy(old)
            edit(new["spec"]["template"])
            return new

        self.world.api.change(kinds.DEPLOYMENT, "shop", name, change, manager=self.manager)

    def approve_requests(self):
        for incident in self.requests:
            plan = incident.status.plan
            permissions = [permission.to_json() for permission in list_required_permissions(plan)]
            approval = {"approver": "kim", "decision": "Approve", "planDigest": plan.digest, "permissions": permissions}
            spec = incident.spec.to_json() | {"approval": approval}
            self.world.edit(kinds.INCIDENT, "shop", incident.metadata.name, spec=spec)

    @property
    def requests(self):
        return [i for i in self.system.incidents() if i.status.phase is Phase.AWAITING_APPROVAL]

    @property
    def paged(self):
        """The names of the Incidents that paged."""
        return {notice.name for notice in self.pages}


def set_tag(template):
    container = template["spec"]["containers"][0]
    container["image"] = container["image"].replace(":1", ":2")


def stamp(key, data):
    return lambda template: template["metadata"].setdefault("annotations", {}).update({key: compute_checksum(data)})
