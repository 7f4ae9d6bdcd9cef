"""A service with traffic and five-minute alerts, under a preset's policy and chart values."""

import copy
from dataclasses import replace

from incident_commander._adapters.destinations.content import Stage, classify_notice
from incident_commander._fixes.planning.approval.permissions import list_required_permissions
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.presets import Preset, build_policy, set_path
from incident_commander.errors import NotDelivered
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.dataplane.volumes import Volumes
from incident_rehearsal._simulator.prometheus.stock import STOCK_RULES
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem
from incident_rehearsal._simulator.world import World

SETTINGS = {"MODE": "fast", "DB_HOST": "blue.db.example.com", "MAINTENANCE": "off"}
HEALTHY = Behaviour(start_lines=("listening on :8080",), delay_seconds=0.02)


class PresetShop:
    """``behave`` maps a container's context to the fields in which it differs from a healthy one."""

    def __init__(
        self, behave, *, preset=Preset.AUTO, policy=None, tags=("1", "2"), replicas=2, rollback="safe", **options
    ):
        self.world = world = World(7, rules=STOCK_RULES, scrape_seconds=30)
        self.notices, self.is_pager_down = [], False
        manifest = build_policy(preset, "shop", ["shop"])
        for path, value in (policy or {}).items():
            set_path(manifest["spec"], path, value)
        self.system = RehearsedSystem(
            world,
            policies=[RemediationPolicy.model_validate(manifest)],
            destinations={"pager": self},
            reverts_objects=True,
            fix_proposals=True,
        )
        world.add_namespace("shop", managed=True, rollback=rollback)
        world.add_node("node-1", cpu="32", memory="64Gi")
        world.set_config("shop", "web", SETTINGS)
        Traffic(world, RequestMonitoring(for_seconds=300, is_proxy=True, window="2m").with_known_names())
        self.web = Service(
            world, "shop", "web", lambda c: replace(HEALTHY, **behave(c)), tags, replicas, config="web", **options
        )
        self.web.deploy()
        Service(
            world, "shop", "users", lambda _: Behaviour(requests_per_second={"web": 20}), ("1",), 1, port=None
        ).deploy()

    def add_service(self, name, claim=""):
        if claim:
            self.add_claims(claim)
        Service(self.world, "shop", name, lambda _: HEALTHY, ("1",), 1, claim=claim).deploy()

    def add_claims(self, *names):
        Volumes(self.world)
        self.world.apply(kinds.STORAGE_CLASS, None, {"metadata": {"name": "disk"}, "provisioner": "disk.example"})
        for name in names:
            spec = {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}
            spec["storageClassName"] = "disk"
            self.world.apply(kinds.PERSISTENT_VOLUME_CLAIM, "shop", {"metadata": {"name": name}, "spec": spec})

    async def send(self, notice, key, thread=""):
        if self.is_pager_down:
            raise NotDelivered("the pager is unavailable")
        self.notices.append(notice)
        return ""

    async def run(self, seconds, until=None):
        return await self.system.engine.run(seconds=seconds, until=until)

    async def settle(self):
        await self.run(660)
        return self

    async def decide(self):
        """Run until the first Incident asks, acts or ends, and return its plan's autonomy record."""

        def is_decided():
            phases = (incident.status.phase for incident in self.system.incidents())
            return any(phase.terminal or phase in (Phase.AWAITING_APPROVAL, Phase.VERIFYING) for phase in phases)

        assert await self.run(1500, is_decided), "no Incident was decided"
        await self.run(5)
        return self.status.plan and self.status.plan.autonomy

    def upgrade_settings(self, **values):
        """Edit the ConfigMap and its checksum in the pod template, as a Helm upgrade does."""
        self.world.api.change(
            kinds.CONFIG_MAP, "shop", "web", lambda o: {**o, "data": SETTINGS | values}, manager="helm"
        )
        self.edit_template(lambda t: t["metadata"].update(annotations={"checksum/config": str(sorted(values.items()))}))

    def edit_template(self, edit):
        def change(old):
            new = copy.deepcopy(old)
            edit(new["spec"]["template"])
            return new

        self.world.api.change(kinds.DEPLOYMENT, "shop", "web", change, manager="helm")

    def change_running_pods(self, **fields):
        for pod, process in self.world.kubelet.running():
            if pod["metadata"]["labels"].get("app") == "web":
                process.behaviour = replace(process.behaviour, **fields)

    def respond(self, **fields):
        """Set or remove fields of the Incident's spec."""
        spec = {name: value for name, value in (self.incident.spec.to_json() | fields).items() if value is not None}
        self.world.edit(kinds.INCIDENT, "shop", self.incident.metadata.name, spec=spec)

    def approve(self, decision="Approve"):
        plan = self.status.plan
        permissions = [permission.to_json() for permission in list_required_permissions(plan)]
        self.respond(
            approval={"approver": "kim", "decision": decision, "planDigest": plan.digest, "permissions": permissions}
        )

    @property
    def incident(self):
        return self.system.incidents()[0]

    @property
    def status(self):
        return self.incident.status

    @property
    def writes(self):
        attempts = (attempt for incident in self.system.incidents() for attempt in incident.status.execution.attempts)
        return [attempt for attempt in attempts if any(step.outcome == "Applied" for step in attempt.steps)]

    @property
    def pages(self):
        return [notice for notice in self.notices if classify_notice(notice)[1] is Stage.CALL]
