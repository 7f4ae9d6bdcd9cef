"""Gives the outages that the rules escalate to an AI assistant or the investigator, and approves every plan."""

import asyncio
import json
import os
import shlex
import shutil
import signal
from abc import ABC, abstractmethod
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from e2e.harness.api import Json
from e2e.harness.operator import PROGRAMS
from e2e.harness.processes import Program
from e2e.harness.waiting import Failure, meanwhile
from e2e.reference.application import ERRORS, Application
from e2e.reference.cases import HERE, Case, Fault
from e2e.reference.stack import Stack
from e2e.reverts import proposal_scores as scores
from e2e.reverts.proposing import POLL_SECONDS, Outage, Proposer, is_escalated
from e2e.reverts.score import Attempt, Record, State
from incident_commander._processes.runtime.investigating import load_investigation_models
from incident_commander.errors import ConfigurationError
from incident_commander.settings import Settings

_PROMPT = (
    "You are on call. Incident {incident} in the Kubernetes namespace {namespace} was escalated. Use the "
    "incident-commander tools to find the cause, propose a fix and wait for its verdict. A colleague approves fixes."
)
_FIXING_PHASES = ("Voting", "AwaitingApproval", "Executing", "Verifying", "RollingBack")
_UNDO_SETTLE_SECONDS = 90
"""The time for an undo to roll out, and for a minute of probes after it."""


class _ModelProposer(Proposer, ABC):
    faults = HERE / "faults"
    ignores_rules = False
    """If True, the rules' plans are never approved, so that the model gets every outage."""

    async def prepare(self, stack: Stack, policy: Json) -> None:
        await super().prepare(stack, policy)
        if self.ignores_rules:
            policy["mode"] = "Approve"

    def accepts(self, case: Case) -> bool:
        return case.fault.cause is not None

    @abstractmethod
    async def work(self, outage: Outage, incident: str, seen: Record) -> None:
        """Return once the model will propose no more fixes, and record its usage."""

    async def respond(self, app: Application, seen: Record, folder: Path) -> None:
        async with self.open_outage(app, folder) as outage, meanwhile(self._approve_all(outage)):
            seen.by_rules = rules = Attempt(await outage.measure())
            try:
                if incident := await _wait_for_rules(outage, rules, ignores_plans=self.ignores_rules):
                    app.stack.say(f"{app.case.name}: the {self.name} takes over {app.namespace}/{incident}")
                    async with meanwhile(_record_verdicts(outage, rules.after, seen)) as recording:
                        await self.work(outage, incident, seen)
                        while not recording.done() and len(await outage.list_proposals()) > len(seen.attempts):
                            await asyncio.wait([recording], timeout=POLL_SECONDS)
                    if seen.attempts and not seen.attempts[-1].after.is_healthy:
                        await asyncio.sleep(_UNDO_SETTLE_SECONDS)
            finally:
                seen.final = await outage.measure()

    async def _approve_all(self, outage: Outage) -> None:
        approved = set()
        while True:
            with suppress(*ERRORS):
                for name, status in (await outage.list_statuses()).items():
                    if status.get("phase") != "AwaitingApproval" or (digest := status["plan"]["digest"]) in approved:
                        continue
                    if self.ignores_rules and "fixProposal" not in status["plan"]:
                        continue
                    if not (await outage.approve(self.users.approver, name, digest)).code:
                        approved.add(digest)
            await asyncio.sleep(POLL_SECONDS)

    def score(self, fault: Fault, seen: Record) -> tuple[str, bool]:
        result = scores.score_model(fault, seen)
        return result, result is scores.Result.FIXED

    def format_report(self, trials: Sequence[tuple[Case, Record]]) -> str:
        return scores.format_model_report(trials, self.name)


async def _wait_for_rules(outage: Outage, rules: Attempt, *, ignores_plans: bool = False) -> str | None:
    """Record the rules' result, and return the escalated Incident if there is one."""
    try:
        while True:
            statuses = await outage.list_statuses()
            # The investigator can propose between two polls.
            proposals = (await outage.list_proposals()).values()
            escalated = [name for proposal in proposals if (name := proposal.get("status", {}).get("incident"))]
            if not any(status.get("phase") in _FIXING_PHASES for status in statuses.values()):
                escalated += [name for name, status in statuses.items() if is_escalated(status)]
            offered = [name for name, status in statuses.items() if status.get("phase") == "AwaitingApproval"]
            if ignores_plans and offered:
                rules.verdict = "AwaitingApproval"
                return offered[0]
            outcomes = [status.get("outcome") for status in statuses.values()]
            if "Remediated" in outcomes:
                rules.verdict = "Remediated"
                return None
            if escalated:
                rules.verdict = "Escalated"
                return str(escalated[0])
            if all(outcomes) and (await outage.measure()).is_healthy:
                return None
            await asyncio.sleep(POLL_SECONDS)
    finally:
        rules.after = await outage.measure()


async def _record_verdicts(outage: Outage, before: State, seen: Record) -> None:
    recorded = set()
    while True:
        with suppress(*ERRORS):
            for name, proposal in (await outage.list_proposals()).items():
                if name not in recorded and "verdict" in (status := proposal.get("status", {})):
                    seen.attempts.append(
                        Attempt(before, await outage.measure(), status["verdict"], status.get("message", ""))
                    )
                    recorded.add(name)
        await asyncio.sleep(POLL_SECONDS)


class Assistant(_ModelProposer):
    """Runs the user's command with a prompt and an MCP configuration."""

    name = "assistant"
    roles = ("incident-proposer", "view")

    def __init__(self, command: str, *, ignores_rules: bool = False) -> None:
        if not command.strip():
            raise Failure("--assistant is empty; pass a shell command that reads $PROMPT and $MCP_CONFIG")
        self._command = command
        self.ignores_rules = ignores_rules

    async def work(self, outage: Outage, incident: str, seen: Record) -> None:
        home = outage.kubeconfig.parent
        requests, responses, cost = (home / name for name in ("requests.jsonl", "responses.jsonl", "cost"))
        for path in (requests, responses, cost):
            path.touch()
        (home / "mcp.json").write_text(json.dumps(_build_mcp_config(outage, requests, responses)))
        environment = {
            "PROMPT": _PROMPT.format(incident=incident, namespace=outage.app.namespace),
            "MCP_CONFIG": str(home / "mcp.json"),
            "COST_FILE": str(cost),
            "KUBECONFIG": os.devnull,  # Otherwise kubectl would fall back to the user's own clusters.
        }
        script = f"cd {shlex.quote(str(home))}\n{self._command}"
        program = Program(self.name, ["sh", "-c", script], environment, outage.folder / "assistant.log")
        await program.start()
        assert program.process is not None
        try:
            if await program.process.wait() and not requests.stat().st_size:
                program.check()
        finally:
            with suppress(ProcessLookupError):
                os.killpg(program.process.pid, signal.SIGKILL)
            seen.tool_calls, seen.tool_bytes = scores.count_tool_use(requests.read_bytes(), responses.read_bytes())
            with suppress(ValueError):
                seen.dollars = float(cost.read_text())
            for path in (requests, responses):
                shutil.copy(path, outage.folder)


def _build_mcp_config(outage: Outage, requests: Path, responses: Path) -> Json:
    """Build the client's configuration for an MCP server whose messages are copied to two files."""
    server = [
        *(str(PROGRAMS / "incident-commander"), "mcp", "--propose-fixes", f"--kubeconfig={outage.kubeconfig}"),
        f"--prometheus-url={outage.app.stack.monitoring.prometheus}",
    ]
    arguments = ["-c", f'tee -a "$1" | {shlex.join(server)} | tee -a "$2"', "sh", str(requests), str(responses)]
    environment = {name: os.environ[name] for name in ("PATH", "PYTHONPATH") if name in os.environ}
    return {"mcpServers": {"incident-commander": {"command": "sh", "args": arguments, "env": environment}}}


class Investigator(_ModelProposer):
    """Observes the operator's own investigator."""

    name = "investigator"
    roles = ()

    def __init__(self, models: Path) -> None:
        self.models = models.resolve()
        try:
            load_investigation_models(Settings(language_models_file=self.models))
        except ConfigurationError as error:
            raise Failure(f"--models: {error}") from error

    async def work(self, outage: Outage, incident: str, seen: Record) -> None:
        investigations: dict[tuple[str, str], Json] = {}
        while not any(attempt.verdict != "Undone" and attempt.after.is_healthy for attempt in seen.attempts):
            await asyncio.sleep(POLL_SECONDS)
            statuses = await outage.list_statuses()
            latest = {name: status["investigation"] for name, status in statuses.items() if "investigation" in status}
            investigations |= {(name, entry["at"]): entry for name, entry in latest.items()}
            if investigations:
                sizes = [step.get("bytes", 0) for entry in investigations.values() for step in entry["steps"]]
                seen.tool_calls, seen.tool_bytes = len(sizes), sum(sizes)
                seen.dollars = sum(float(entry["cost"]) for entry in investigations.values())
            if incident in latest and not any(entry.get("fixProposal") for entry in latest.values()):
                return  # The investigator tries again only after a proposed fix.
