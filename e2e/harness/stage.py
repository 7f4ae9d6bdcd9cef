"""The scenario API: deploy a workload, wait for its Incident and assert on the result."""

import json
import tempfile
from collections.abc import Collection
from dataclasses import dataclass, field
from pathlib import Path

from e2e.harness.api import INCIDENTS, Json, incidents
from e2e.harness.bundles import Recorded, Recorder
from e2e.harness.channels import Channels
from e2e.harness.cluster import MARK
from e2e.harness.commands import Ran, run
from e2e.harness.manifests import ROOT, read
from e2e.harness.monitoring import Monitoring
from e2e.harness.operator import Operator
from e2e.harness.people import People
from e2e.harness.waiting import Failure, NotYet, wait_for
from e2e.harness.workbench import Snapshot, Workbench
from incident_commander.api.names import OPERATOR_NAMESPACE

FIRING_SECONDS = 150
"""Rule `for`, two scrapes and evaluations, Alertmanager's group_wait, and a busy machine."""
ENDED_SECONDS = 300
_MAX_INCIDENT_BYTES = 256 * 1024
_TERMINAL = ("Resolved", "Escalated", "Closed")


@dataclass
class Stage(Workbench):
    """The argument of a scenario's ``play``. Every wait has a deadline and logs its progress."""

    operator: Operator
    people: People
    monitoring: Monitoring
    channels: Channels | None = None
    checks: list[str] = field(default_factory=list)
    seen: list[str] = field(default_factory=list)
    """The names that ``incident`` has already returned and will skip."""
    recorder: Recorder | None = None
    """If set, policies use Observe mode, and ``incident`` records a bundle and stops the scenario."""

    @property
    def home(self) -> str:
        """The Incidents' namespace: the target's, or the operator's for node Incidents."""
        return OPERATOR_NAMESPACE if self.scenario.about_nodes else self.namespace

    @property
    def nodes(self) -> tuple[str, ...]:
        """The names of the failing and the healthy fake node."""
        return (self.variables["NODE"], self.variables["OTHER_NODE"]) if self.scenario.about_nodes else ()

    async def incidents(self) -> list[Json]:
        """List the scenario's Incidents."""
        self.in_setup = False
        found = await self.api.items(incidents(self.home))
        if not self.scenario.about_nodes:
            return found
        return [i for i in found if (i["spec"].get("targetRef") or {}).get("name") in self.nodes]

    # Set-up

    async def permit(self) -> None:
        """Apply the scenario's policy, if there is one; ``deploy`` does it, too."""
        policy = self.scenario.folder / "policy.yaml"
        documents = read(policy, self.variables) if policy.exists() else []
        for document in (document for document in documents if document["kind"] == "RemediationPolicy"):
            document["spec"].setdefault("releaseGraceSeconds", 0)  # The default would only add minutes of waiting.
            document["spec"].setdefault("detection", "Alerts")  # The chart's detector would precede the alert rules.
            if self.recorder is not None:
                document["spec"]["mode"] = "Observe"
        await self._apply(documents)

    async def deploy(self, workload: str | None = None) -> None:
        """Apply ``workloads/NAME.yaml``, or the scenario's own ``workload.yaml``, and the policy.

        Waits until all Deployments of it are available.
        """
        await self.permit()
        shared = ROOT / "e2e" / "workloads" / f"{workload}.yaml"
        documents = read(shared if workload else self.scenario.folder / "workload.yaml", self.variables)
        await self._apply(documents)
        for document in documents:
            if document["kind"] == "Deployment":
                await self.available(document["metadata"]["name"])
        self.say("the workload is up")

    async def _apply(self, documents: list[Json]) -> None:
        """Apply manifests, labelling cluster-scoped objects so that a later run can remove them."""
        for document in documents:
            if "namespace" not in document["metadata"]:
                document["metadata"].setdefault("labels", {}).update(MARK)
        await self.api.apply(documents)

    # Waits and assertions

    async def incident(self, seconds: float = FIRING_SECONDS, *, phase: str | None = None) -> str:
        """Wait for a new Incident to leave Pending, or to reach ``phase``, and return its name.

        A dependent Incident may start diagnosis and return to Pending when its root appears; ``phase`` skips it.
        """

        async def ask() -> str:
            found = [i for i in await self.incidents() if i["metadata"]["name"] not in self.seen]
            if not found:
                alerts = await self.monitoring.alerts(self.namespace, self.nodes)
                raise NotYet(f"no Incident; alerts: {', '.join(alerts) or 'none'}")
            decided = [i for i in found if i.get("status", {}).get("phase", "Pending") != "Pending"]
            if phase is not None and self.recorder is None:
                decided = [i for i in decided if i["status"]["phase"] == phase]
            if not decided:
                raise NotYet(", ".join(i.get("status", {}).get("phase", "Pending") for i in found))
            return str(decided[0]["metadata"]["name"])

        name = await wait_for("an alert to become an Incident", ask, seconds=seconds, say=self.say)
        self.say(f"Incident {name}")
        self.seen.append(name)
        if self.recorder is not None:
            self.say(f"recording {self.recorder.place(self.scenario.name)}")
            await self.recorder.record(self.scenario.name, self.home, name, self.people.administrator)
            raise Recorded
        return name

    async def predict(self, kind: str, name: str, resource: str) -> str:
        """Open a predicted Incident for a Deployment or a claim, and return its name."""
        version = "apps/v1" if kind == "Deployment" else "v1"
        target = {"apiVersion": version, "kind": kind, "namespace": self.namespace, "name": name}
        spec = {"targetRef": target, "predicted": True, "prediction": {"resource": resource}}
        body = {"apiVersion": "incidentcommander.io/v1alpha1", "kind": "Incident", "metadata": {"name": name}}
        await self.api.post(incidents(self.home), {**body, "spec": spec})
        return await self.incident()

    async def calm(self) -> None:
        """Wait for start-up alerts to resolve, and mark their Incidents as seen."""

        async def ask() -> None:
            if left := await self.monitoring.alerts(self.namespace, self.nodes):
                raise NotYet(", ".join(left))
            opened = [i for i in await self.incidents() if i.get("status", {}).get("phase") not in _TERMINAL]
            if opened:
                raise NotYet(f"{len(opened)} Incidents are open")

        await wait_for("start-up alerts to resolve", ask, seconds=FIRING_SECONDS, say=self.say)
        names = [str(incident["metadata"]["name"]) for incident in await self.incidents()]
        self.seen += [name for name in names if name not in self.seen]

    async def read(self, name: str) -> Json:
        """Get an Incident."""
        return await self.api.get(f"{incidents(self.home)}/{name}")

    async def phase(self, name: str, wanted: Collection[str], seconds: float = ENDED_SECONDS) -> Json:
        """Wait for one of the phases. Any other terminal phase fails immediately."""

        async def ask() -> Json:
            incident = await self.read(name)
            status = incident.get("status", {})
            phase = status.get("phase", "Pending")
            if phase in wanted:
                return incident
            if phase in _TERMINAL:
                raise Failure(
                    f"Incident {name} ended as {phase}/{status.get('outcome')}, expected {' or '.join(wanted)}: "
                    f"{status.get('message')}"
                )
            raise NotYet(f"{phase}: {status.get('message', '')[:100]}")

        found = await wait_for(f"Incident {name} to be {' or '.join(wanted)}", ask, seconds=seconds, say=self.say)
        self.say(f"phase {found['status']['phase']}: {found['status'].get('message', '')[:160]}")
        return found

    async def approve(self, name: str, seconds: float = ENDED_SECONDS) -> Json:
        """Wait for an approval request and approve it. Returns the Incident as it was before the approval."""
        incident = await self.phase(name, ["AwaitingApproval"], seconds)
        await self.cli("approve", name, "--yes", person=self.people.approver)
        return incident

    async def ended(self, name: str, phase: str, outcome: str, seconds: float = ENDED_SECONDS) -> Json:
        """Wait for the Incident to finish, and assert its phase and outcome."""
        incident = await self.phase(name, _TERMINAL, seconds)
        status = incident["status"]
        self.check(
            (status["phase"], status.get("outcome")) == (phase, outcome),
            f"ends as {phase}/{outcome}",
            f"ended as {status['phase']}/{status.get('outcome')}: {status.get('message')}",
        )
        return incident

    async def outcome(self, name: str, wanted: str) -> Json:
        """Wait for a finished Incident's outcome to change after a user action."""

        async def ask() -> Json:
            incident = await self.read(name)
            if (found := incident["status"].get("outcome")) != wanted:
                raise NotYet(
                    f"{incident['status'].get('phase')}/{found}: {incident['status'].get('message', '')[:100]}"
                )
            return incident

        return await wait_for(f"Incident {name} to be {wanted}", ask, seconds=ENDED_SECONDS, say=self.say)

    def diagnosed(self, incident: Json, *causes: str) -> None:
        """Assert that the diagnosed cause is one of ``causes``."""
        cause = incident["status"].get("cause", "none")
        self.check(cause in causes, f"the cause is {cause}", f"the cause is {cause}, not {' or '.join(causes)}")

    def attempted(self, incident: Json, *actions: str) -> None:
        """Assert that the executor ran exactly these actions, in order."""
        attempts = incident["status"].get("execution", {}).get("attempts", [])
        found = tuple(step["action"] for attempt in attempts for step in attempt["steps"] if step["verb"] != "None")
        self.check(found == actions, f"actions run: {', '.join(actions) or 'nothing'}", f"actions run: {found}")

    async def untouched(self, name: str, before: Snapshot) -> None:
        """Assert that the Deployment has not been modified since the snapshot."""
        after = await self.snapshot(name)
        self.check(
            (after.generation, after.wanted) == (before.generation, before.wanted),
            f"nothing was patched (generation {before.generation})",
            f"generation was {before.generation} and is {after.generation}",
        )

    async def as_before(self, name: str, before: Snapshot, what: str) -> None:
        """Assert that the Deployment was modified and then restored exactly."""
        after = await self.snapshot(name)
        self.check(
            after.generation > before.generation and (after.uid, after.wanted) == (before.uid, before.wanted),
            f"the Deployment is exactly as before {what}",
            f"generation {before.generation}: {before.wanted}\ngeneration {after.generation}: {after.wanted}",
        )

    async def written(self, name: str, before: Snapshot) -> None:
        """Wait for the first write to the Deployment."""

        async def ask() -> None:
            if (await self.snapshot(name)).generation == before.generation:
                raise NotYet(f"generation {before.generation}")

        await wait_for(f"deployment/{name} to be patched", ask, seconds=ENDED_SECONDS, say=self.say, every=0.05)
        self.say("the workload was patched")

    async def resolved_for_kubectl_wait(self, name: str) -> None:
        """Assert that `kubectl wait` sees the Resolved condition."""
        wanted = "--for=condition=Resolved"
        ran = await run(
            "kubectl", "--namespace", self.home, "wait", wanted, f"incident/{name}", "--timeout=5s", check=False
        )
        self.check(ran.code == 0, f"kubectl wait {wanted} succeeds", ran.said)

    async def verified_offline(self, incident: Json) -> None:
        """Assert that the certificate verifies from the exported Incident and public keys, and that tampering
        fails.
        """
        with tempfile.TemporaryDirectory() as folder:
            exported, agents = Path(folder, "incident.json"), Path(folder, "agents.json")
            exported.write_text(json.dumps(incident))
            agents.write_text(json.dumps({"kind": "List", "items": await self.api.items(f"{INCIDENTS}/agents")}))
            nowhere = Path(folder, "no-cluster.kubeconfig")
            ran = await self.people.verify(exported, agents, nowhere)
            self.check(ran.code == 0, "the certificate is verified offline", ran.said)
            forged = Path(folder, "forged.json")
            certified = incident["status"]["consensus"]["certificate"]["round"]
            forged.write_text(exported.read_text().replace(f'"round": {certified}', f'"round": {certified + 1}'))
            ran = await self.people.verify(forged, agents, nowhere)
            self.check(ran.code != 0, "a tampered certificate is rejected", ran.said)

    async def common_checks(self) -> None:
        """Assert the invariants of every scenario."""
        found = await self.incidents()
        roots = [incident for incident in found if not incident.get("status", {}).get("cascade")]
        names = ", ".join(incident["metadata"]["name"] for incident in roots)
        claim = "one cause, one Incident" if len(self.seen) == 1 else f"{len(self.seen)} causes, as many Incidents"
        self.check(len(roots) == len(self.seen), f"{claim}, excluding dependent Incidents", names)
        for root in roots:
            meta = root["metadata"]
            kopf = [key for key in meta.get("annotations", {}) if "kopf" in key]
            left = [*kopf, *meta.get("finalizers", [])]
            self.check(not left, "the Incident has no finalizers or Kopf annotations", ", ".join(left))
            size = len(json.dumps(root))
            self.check(size < _MAX_INCIDENT_BYTES, f"the Incident has {size // 1024} KiB", f"{size} bytes")

    async def cli(self, *arguments: str, person: Path | None = None, check: bool = True) -> Ran:
        """Run `kubectl incident` as the given user, or as the administrator."""
        return await self.people.kubectl_incident(*arguments, "--namespace", self.home, kubeconfig=person, check=check)

    def check(self, holds: bool, claim: str, found: str) -> None:
        """Record a passed check, or raise ``Failure``."""
        self.in_setup = False
        if not holds:
            raise Failure(f"check failed: {claim}; {found}")
        self.checks.append(claim)
        self.say(f"✓ {claim}")
