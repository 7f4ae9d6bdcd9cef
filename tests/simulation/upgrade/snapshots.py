"""State that an earlier release stored in the middle of an Incident.

The JSON files were written by commit 0f2a8725, certified.json by 1f252bb5, those in PAGED by 0944a7e2, and those in
UNAPPROVED by 0b8e08a5.
To record others, run this file with that release installed, and with the cases' names as arguments.
"""

import asyncio
import copy
import json
import sys
from dataclasses import replace
from pathlib import Path

from incident_commander.api import kinds
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.invariants.paging import Pager
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.gitops import SimulatedGitOps
from incident_rehearsal._simulator.objects import kube_time
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import COORDINATOR, EXECUTOR, RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

PHASES = {"approval": "AwaitingApproval", "verifying": "Verifying", "paused": "Verifying"}
PAGED = {"recommended": "Closed", "overdue": "AwaitingApproval"}
UNAPPROVED = {"automatic": "Executing", "due": "AwaitingApproval", "unanswered": "Executing"}
"""Plans that their release was about to write without an approval."""
UNANSWERED = ("due", "unanswered")
"""Restarts that were to follow a page without a response."""


class Outage:
    """A Deployment whose new image does not exist, or whose pods hang in the UNANSWERED cases. No alert rule runs."""

    def __init__(self, name):
        self.path = Path(__file__).with_name(f"{name}.json")
        self.world, self.pager = World(1, rules=()), Pager()
        self.git = SimulatedGitOps(self.world) if name == "paused" else None
        mode = {"approval": Mode.APPROVE, "certified": Mode.APPROVE, "recommended": Mode.OBSERVE}.get(name, Mode.AUTO)
        policy = build_policy(mode, gitOps="Mitigate", verification={"windowSeconds": 180})
        self.system = RehearsedSystem(
            self.world, policies=[policy], destinations={"pager": self.pager}, gitops=self.git
        )
        self.run = self.system.engine.run
        self.kinds = [kinds.DEPLOYMENT, *([self.git.kind] if self.git else []), kinds.INCIDENT]

    async def start(self):
        api = self.world.api
        self.world.add_namespace("shop", managed=True, rollback="safe")
        self.world.add_node("node")
        self.web = web = Service(self.world, "shop", "web", lambda _: Behaviour(), ("1.0",), 2)
        web.deploy()
        # The signed plan names this UID, so it must not depend on the simulator's version.
        stored = copy.deepcopy(api.get(kinds.DEPLOYMENT, "shop", "web"))
        stored["metadata"]["uid"] = "00000000-0000-4000-8000-000000000001"
        if self.path.stem == "overdue":
            stored["spec"]["strategy"] = {"type": "Recreate"}
        api.store.put(kinds.DEPLOYMENT, stored)
        if self.git:
            self.git.adopt([api.change(kinds.DEPLOYMENT, "shop", "web", self.git.mark, manager=self.git.manager)])
        await self.run(seconds=120)
        if self.path.stem in UNANSWERED:
            self.store_policy(safeFixes={"enabled": True})
            await self.run(seconds=3900)
            for _, container in self.world.kubelet.running():
                container.behaviour = replace(container.behaviour, accepts_probes=lambda: False)
        elif self.git:
            manifest = self.git.read(stored)
            manifest["spec"]["template"]["spec"]["containers"][0]["image"] = f"{web.repository}:missing"
            self.git.release(manifest)
        else:
            web.roll_out(tag="missing", change="do not revert" if self.path.stem == "automatic" else "")
        await self.run(seconds=240)
        self.alerted_at = kube_time(self.world.clock.now())

    def store_policy(self, **settings):
        """Add settings to the stored policy, with the default that every earlier release stored."""
        (policy,) = self.world.api.store.scan(kinds.REMEDIATION_POLICY)
        spec = policy["spec"] | {"consensus": {"maxRounds": 3}} | settings
        self.world.edit(kinds.REMEDIATION_POLICY, None, policy["metadata"]["name"], spec=spec)

    async def send_alert(self, status):
        labels = {"alertname": "RolloutStuck", "namespace": "shop", "deployment": "web", "severity": "warning"}
        alert = {"status": status, "labels": labels, "fingerprint": "00000000000000a1", "startsAt": self.alerted_at}
        if status == "resolved":
            alert["endsAt"] = kube_time(self.world.clock.now())
        await self.system.receive({"version": "4", "groupKey": "web", "alerts": [alert]})

    def approve(self):
        (incident,) = self.system.incidents()
        approval = {"planDigest": incident.status.plan.digest, "decision": "Approve", "approver": "ann"}
        spec = incident.spec.to_json() | {"approval": approval}
        self.world.edit(kinds.INCIDENT, "shop", incident.metadata.name, spec=spec)

    async def record(self, phase):
        await self.start()
        if self.path.stem in UNAPPROVED:
            self.system.engine.stop(EXECUTOR)
        await self.send_alert("firing")
        assert await self.run(seconds=600, until=lambda: self.system.incidents()[0].status.phase == phase)
        if self.path.stem == "due":
            await self.run(seconds=30)
            self.system.engine.stop(COORDINATOR)
            await self.run(seconds=300)
        if self.path.stem == "overdue":
            self.system.engine.stop(EXECUTOR)
            self.approve()
            await self.run(seconds=260)
        await self.run(seconds=2)
        objects = [next(self.world.api.store.scan(kind)) for kind in self.kinds]
        self.path.write_text(json.dumps({"elapsed": self.world.clock.elapsed(), "objects": objects}) + "\n")

    async def restore(self):
        await self.start()
        snapshot = json.loads(self.path.read_text())
        await self.run(seconds=snapshot["elapsed"] - self.world.clock.elapsed())
        for kind, obj in zip(self.kinds, snapshot["objects"], strict=True):
            self.world.api.store.put(kind, obj)


if __name__ == "__main__":
    for case in sys.argv[1:]:
        asyncio.run(Outage(case).record((PHASES | PAGED | UNAPPROVED)[case]))
