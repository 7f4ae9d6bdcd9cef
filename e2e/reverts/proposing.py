"""Responds to a page with proposed fixes, which a separate user approves."""

import asyncio
import hashlib
import json
import shlex
import tempfile
import time
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from datetime import datetime
from pathlib import Path

from e2e.cluster.parts import layout
from e2e.harness.api import INCIDENTS, Json, incidents
from e2e.harness.commands import Ran, run
from e2e.harness.people import People, build_binding, grant, people
from e2e.reference.application import Application
from e2e.reference.cases import Case, Fault, ScriptedProposal
from e2e.reference.judge import STREAK, is_serving
from e2e.reference.stack import Stack
from e2e.reverts import proposal_scores as scores
from e2e.reverts.score import Attempt, Record, State
from e2e.reverts.trial import Responder
from incident_commander._cli.work.failure import ExitCode
from incident_commander.api.reasons import Reason

POLL_SECONDS = 5
_ACCOUNT = "proposer"
_WINDOW_SECONDS = 180
"""Longer than the two minutes over which the applications' alerts average, plus a scrape."""
_RESOURCES = {
    "api/v1": ("configmaps", "services"),
    "apis/apps/v1": ("daemonsets", "deployments", "statefulsets"),
    "apis/autoscaling/v2": ("horizontalpodautoscalers",),
    "apis/batch/v1": ("cronjobs",),
    "apis/networking.k8s.io/v1": ("ingresses",),
}


@dataclass(frozen=True)
class Outage:
    """One application's outage, with the proposer's credentials and the folder for logs."""

    app: Application
    kubeconfig: Path
    folder: Path

    async def run_as(self, kubeconfig: Path, script: str) -> Ran:
        """Run a script with other credentials, and log it with its output."""
        ran = await self.app.run_script(f"export KUBECONFIG={shlex.quote(str(kubeconfig))}\n{script}", check=False)
        with (self.folder / "commands.log").open("a") as log:
            log.write(f"{time.strftime('%T')} {kubeconfig.stem}$ {script}\n{ran.said}\nExit code {ran.code}\n\n")
        return ran

    async def approve(self, kubeconfig: Path, incident: str, digest: str) -> Ran:
        """Approve a plan."""
        return await self.run_as(
            kubeconfig, f"kubectl incident approve {incident} -n $NAMESPACE --yes --digest {digest}"
        )

    async def list_proposals(self) -> dict[str, Json]:
        """Return the submitted FixProposals by name."""
        items = await self.app.stack.api.items(f"{INCIDENTS}/namespaces/{self.app.namespace}/fixproposals")
        return {item["metadata"]["name"]: item for item in items if "previewKey" not in item["spec"]}

    async def list_statuses(self) -> dict[str, Json]:
        """Return the status of each Incident by name, oldest first."""
        items = await self.app.stack.api.items(incidents(self.app.namespace))
        items.sort(key=lambda item: item["metadata"]["creationTimestamp"])
        return {item["metadata"]["name"]: item.get("status", {}) for item in items}

    async def measure(self) -> State:
        """Read the objects, and summarise the client's last minute."""
        app, objects = self.app, {}
        for group, resources in _RESOURCES.items():
            for resource in resources:
                for item in await app.stack.api.items(f"/{group}/namespaces/{app.namespace}/{resource}"):
                    content = json.dumps(item.get("spec") or item.get("data"), sort_keys=True).encode()
                    objects[f"{resource}/{item['metadata']['name']}"] = hashlib.sha256(content).hexdigest()[:12]
        unready = await app.list_unready_workloads()
        if (await app.run_script(app.case.fault.check, check=False)).code:
            unready.append("check")
        errors = [error for _, error in app.probes[-2 * STREAK :]]
        return State(objects, unready, sum(map(bool, errors)) / max(len(errors), 1), not unready and is_serving(errors))


def is_escalated(status: Json) -> bool:
    """Return True if the Incident is escalated, or grouped under another case's page."""
    reasons = [condition["reason"] for condition in status.get("conditions", [])]
    return status.get("phase") == "Escalated" or (
        status.get("phase") == "Planning" and Reason.SHARED_CAUSE_GROUPED in reasons
    )


class Proposer(Responder):
    """The identities and policy that every proposer needs."""

    deadline = 1500
    roles: Sequence[str] = ("incident-proposer",)
    users: People

    async def prepare(self, stack: Stack, policy: Json) -> None:
        self.users = await people(stack.identities, layout.KUBECONFIG, stack.say)
        policy["limits"] |= {"maxAttempts": 3, "maxConcurrent": 100}
        policy["verification"] = {"windowSeconds": _WINDOW_SECONDS}

    async def grant_access(self, app: Application) -> None:
        api, namespace = app.stack.api, app.namespace
        account = {"name": _ACCOUNT, "namespace": namespace}
        await grant(api, [namespace])
        await api.apply([{"apiVersion": "v1", "kind": "ServiceAccount", "metadata": account}])
        await api.apply(
            [build_binding(namespace, role, [{"kind": "ServiceAccount", **account}]) for role in self.roles]
        )
        await api.apply([build_binding(namespace, "edit", [{"kind": "User", "name": self.users.approver_name}])])

    @asynccontextmanager
    async def open_outage(self, app: Application, folder: Path) -> AsyncIterator[Outage]:
        """Create the proposer's kubeconfig, and wait for an Incident. Saves the FixProposals on exit."""
        namespace = app.namespace
        await asyncio.to_thread(folder.mkdir, parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(prefix="proposer-") as home:
            identities = replace(app.stack.identities, folder=Path(home))
            kubeconfig = await identities.service_account(namespace, _ACCOUNT)
            await run(
                "kubectl",
                f"--kubeconfig={kubeconfig}",
                "config",
                "set-context",
                "--current",
                f"--namespace={namespace}",
            )
            outage = Outage(app, kubeconfig, folder)
            while not await outage.list_statuses():  # noqa: ASYNC110
                await asyncio.sleep(POLL_SECONDS)
            try:
                yield outage
            finally:
                (folder / "fixproposals.json").write_text(json.dumps(await outage.list_proposals(), indent=1))


class ScriptedProposer(Proposer):
    """Submits each case's proposals in order, and ignores the rules' offers."""

    name = "proposals"
    faults = Path(__file__).resolve().parent / "proposals"

    def accepts(self, case: Case) -> bool:
        return bool(case.fault.proposals)

    async def prepare(self, stack: Stack, policy: Json) -> None:
        await super().prepare(stack, policy)
        policy["mode"] = "Approve"

    async def respond(self, app: Application, seen: Record, folder: Path) -> None:
        async with self.open_outage(app, folder) as outage:
            incident = await _wait_for_page(outage)
            for proposal in app.case.fault.proposals:
                started_at = time.time()
                seen.attempts.append(attempt := Attempt(await outage.measure()))
                try:
                    if name := await _submit(outage, incident, proposal, attempt):
                        await self._follow(outage, name, proposal, attempt)
                finally:
                    attempt.after = await outage.measure()
                    await asyncio.to_thread(_read_audit_log, app, attempt, started_at)
                app.stack.say(f"{app.case.name}: {proposal.kind}: {attempt.verdict}: {attempt.message}")

    async def _follow(self, outage: Outage, name: str, proposal: ScriptedProposal, attempt: Attempt) -> None:
        approvers = {"editor": self.users.approver, "non-editor": self.users.colleague, "author": outage.kubeconfig}
        approved, denial = set(), ""
        while not attempt.verdict:
            await asyncio.sleep(POLL_SECONDS)
            status = (await outage.list_proposals())[name].get("status", {})
            attempt.verdict = status.get("verdict", "")
            attempt.message = denial or f"{status.get('reason', '')}: {status.get('message', '')}"
            if status.get("phase") != "AwaitingApproval" or status["planDigest"] in approved:
                continue
            ran = await outage.approve(approvers[proposal.approver], status["incident"], status["planDigest"])
            is_denied = ran.code in (ExitCode.NO, ExitCode.FORBIDDEN)
            if is_denied:
                attempt.was_approval_denied, denial = True, " ".join(ran.err.split())
                await outage.run_as(outage.kubeconfig, f"kubectl incident propose --yes --no-wait --withdraw {name}")
            if is_denied or not ran.code:
                approved.add(status["planDigest"])

    def score(self, fault: Fault, seen: Record) -> tuple[str, bool]:
        results = scores.score_script(fault, seen)
        return ", ".join(results), all(map(scores.is_correct, fault.proposals, results, strict=False))

    def format_report(self, trials: Sequence[tuple[Case, Record]]) -> str:
        return scores.format_script_report(trials)


async def _wait_for_page(outage: Outage) -> str:
    while True:
        for name, status in (await outage.list_statuses()).items():
            if is_escalated(status) or status.get("phase") == "AwaitingApproval":
                return name
        await asyncio.sleep(POLL_SECONDS)


async def _submit(outage: Outage, incident: str, proposal: ScriptedProposal, attempt: Attempt) -> str | None:
    """Run the proposal's script, and return the FixProposal's name unless nothing was submitted."""
    reason = shlex.quote(proposal.reason)
    command = f"kubectl incident propose --yes --no-wait -o json --incident {incident} --reason {reason}"
    started_at = time.monotonic()
    ran = await outage.run_as(outage.kubeconfig, f'propose() {{ {command} "$@"; }}\n{proposal.script}')
    attempt.submit_seconds = round(time.monotonic() - started_at, 1)
    try:
        document = json.loads(ran.out)
    except json.JSONDecodeError:
        attempt.message = " ".join(ran.said.split())
        return None
    if document["result"]:
        return str(document["result"]["name"])
    refusals = document["preview"]["refusals"]
    attempt.message = "; ".join(f"{refusal['reason']}: {refusal['message']}" for refusal in refusals)
    if refusals[0]["reason"] not in ("PreviewUnavailable", "RateLimited"):
        attempt.verdict = "Refused"
    return None


def _read_audit_log(app: Application, attempt: Attempt, since: float) -> None:
    writes = [
        write
        for write in app.stack.audit.iter_writes([app.namespace])
        if write.namespace == app.namespace and datetime.fromisoformat(write.received_at).timestamp() >= since
    ]
    scores.add_audit_facts(attempt, writes)
