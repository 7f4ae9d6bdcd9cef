"""One simulated workload under an Auto policy."""

import copy

from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import Behaviour, Exit, Image
from incident_rehearsal._simulator.objects import is_ready
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

DATA = {"metadata": {"name": "data"}, "spec": {"resources": {"requests": {"storage": "1Gi"}}}}


def crash(*lines, after=()):
    return Behaviour(start_lines=after, exit_after=1.0, exit=Exit(1, lines or ("panic: nil map",)))


class App:
    """One workload under an Auto policy. It is a StatefulSet if ``members`` gives a podManagementPolicy."""

    def __init__(self, program, *, replicas=2, members="", budget=None, annotations=None, container=None, **options):
        has_volume = options.pop("has_volume", False)
        self.world = world = World(5)
        policy = build_policy(Mode.AUTO, release_grace_seconds=0, limits=options.pop("limits", {}))
        self.system = RehearsedSystem(world, policies=[policy])
        world.add_namespace("shop", managed=True, rollback=options.pop("rollback", "safe"))
        world.add_node("a", cpu="32", memory="64Gi")
        world.set_config("shop", "app", {"DB_HOST": "blue.db.example", "DB_USER": "app-1"})
        service = Service(world, "shop", "app", program, ("1", "2"), replicas, config="app", **options)
        world.registry.publish(Image(service.repository, frozenset("12"), program))
        self.kind, self.body = kinds.STATEFUL_SET if members else kinds.DEPLOYMENT, service.build_deployment()
        self.body["spec"]["template"]["metadata"]["annotations"] = annotations or {}
        if members:
            del self.body["spec"]["strategy"]
            self.body["spec"] |= {"serviceName": "app", "podManagementPolicy": members}
        if has_volume:
            self.body["spec"]["volumeClaimTemplates"] = [DATA]
            container = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]} | (container or {})
        if budget:
            spec = budget | {"selector": self.body["spec"]["selector"]}
            world.apply(kinds.POD_DISRUPTION_BUDGET, "shop", {"metadata": {"name": "app"}, "spec": spec})
        self.body["spec"]["template"]["spec"]["containers"][0] |= container or {}
        world.apply(self.kind, "shop", copy.deepcopy(self.body))
        self.repository = service.repository

    def release(self, tag="2"):
        self.edit(image=f"{self.repository}:{tag}")

    def edit(self, **container):
        self.body["spec"]["template"]["spec"]["containers"][0] |= container
        self.world.edit(self.kind, "shop", "app", spec=copy.deepcopy(self.body["spec"]))

    def restart(self):
        self.body["spec"]["template"]["metadata"]["annotations"] = {"kubectl.kubernetes.io/restartedAt": "now"}
        self.edit()

    def report(self):
        target = self.kind.body(namespace="shop", name="app")
        spec = {"severity": "Critical", "targetRef": target, "description": "down"}
        self.world.apply(kinds.INCIDENT, "shop", {"metadata": {"name": "reported"}, "spec": spec})

    def decide(self, decision):
        incident = self.system.incidents()[0]
        approval = {"planDigest": self.status.plan.digest, "decision": decision, "approver": "kim"}
        spec = incident.spec.to_json() | {"approval": approval}
        self.world.edit(kinds.INCIDENT, "shop", incident.metadata.name, spec=spec)

    def ready(self):
        return sorted(pod["metadata"]["name"] for pod in self.world.api.store.scan(kinds.POD, "shop") if is_ready(pod))

    @property
    def status(self):
        return self.system.incidents()[0].status

    async def wait(self, seconds=700):
        await self.system.engine.run(seconds=seconds)
        return self

    async def expect(self, phase):
        def is_decided():
            phases = [incident.status.phase for incident in self.system.incidents()]
            return any(p.terminal or p in (Phase.AWAITING_APPROVAL, Phase.VERIFYING) for p in phases)

        await self.system.engine.run(seconds=2400, until=is_decided)
        assert self.status.phase is phase, (self.status.cause, self.status.message, self.status.rejected_plans)

    async def expect_request(self, action, reason):
        await self.expect(Phase.AWAITING_APPROVAL)
        assert self.status.plan.steps[0].action == action
        assert reason in self.status.plan.approval_reason
        assert not self.status.execution.attempts

    async def expect_fix(self, action="RollbackRollout"):
        await self.expect(Phase.VERIFYING)
        assert self.status.plan.steps[0].action == action
        assert await self.system.engine.run(
            seconds=240, until=lambda: len(self.ready()) == self.body["spec"]["replicas"]
        )
