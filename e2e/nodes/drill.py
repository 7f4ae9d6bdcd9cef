"""Four concurrent outages, which one disruption meets at different stages."""

import asyncio
import contextlib
import json
import os
import time
from collections.abc import Awaitable, Callable, Sequence

from e2e.harness.api import Json, deployment, incidents
from e2e.harness.audit import Write
from e2e.harness.commands import run
from e2e.harness.waiting import Failure, NotYet, WaitTimeout, wait_for
from e2e.lifecycle.outage import Outage
from e2e.nodes.lab import Lab
from e2e.nodes.scoring import Observation, Result, describe_outcome, is_settled, list_steps, score, select_pages

VERIFYING, APPROVED, NEW, PAGED = "verifying", "approved", "new", "paged"
"""The outages: a fix in verification, a plan that is approved during the disruption, and two whose alerts fire during
it. The policy of the last one only recommends its fix."""
_MODES = {VERIFYING: "Auto", APPROVED: "Approve", NEW: "Auto", PAGED: "Observe"}
_WINDOW_SECONDS = 40
_SETUP_SECONDS = 240
_RESPONSE_SECONDS = 420
"""Longer than Kubernetes' default toleration of an unreachable node."""
_UNDO_SECONDS = 120


class Drill:
    """The outages of one case. A disruption calls the public methods in the order of their definition."""

    def __init__(self, lab: Lab, prefix: str) -> None:
        self.notes: list[str] = []
        self.incidents: dict[str, list[Json]] = {}
        self._lab = lab
        self._namespaces = {name: f"{prefix}-{name}" for name in _MODES}
        self._outages: dict[str, Outage] = {}
        self._since: dict[str, float] = {}
        self._broken_templates: dict[str, Json] = {}
        self._undos: dict[str, tuple[float, str]] = {}
        self._load = 0.0

    async def prepare(self, window_seconds: int = 90) -> None:
        """Bring one outage into a verification of that length, and another to its request for approval."""
        for name, mode in _MODES.items():
            window = window_seconds if name == VERIFYING else _WINDOW_SECONDS
            self._outages[name] = Outage(self._namespaces[name], mode, window, self._lab.nodes.control_plane)
        await asyncio.gather(*(outage.deploy(self._lab.context) for outage in self._outages.values()))
        await self._break(VERIFYING, APPROVED)

        async def poll() -> None:
            await self._refresh()
            if (self._describe(VERIFYING), self._describe(APPROVED)) != ("Verifying", "AwaitingApproval"):
                raise NotYet(f"{self._describe(VERIFYING)} and {self._describe(APPROVED)}")

        await wait_for("a fix and a request for approval", poll, seconds=_SETUP_SECONDS, say=self._lab.log, every=2)

    async def break_remaining(self) -> None:
        """Break the other two workloads, and return when an alert is about to fire. Their response times start then."""
        await self._break(NEW, PAGED)

        async def poll() -> None:
            alerting = {alert["labels"].get("namespace") for alert in await self._lab.list_alerts()}
            if not alerting & {self._namespaces[NEW], self._namespaces[PAGED]}:
                raise NotYet("none")

        await wait_for("a pending alert", poll, seconds=_SETUP_SECONDS, say=self._lab.log)
        await self._refresh()
        if self._describe(VERIFYING) != "Verifying":
            raise Failure(f"the verification ended as {self._describe(VERIFYING)} before the disruption")
        self._since = dict.fromkeys((NEW, PAGED), time.time())

    async def respond(self) -> None:
        """Approve the waiting plan, and wait until every outage is fixed or has paged."""
        (incident,) = self.incidents[APPROVED]
        approval = {"planDigest": incident["status"]["plan"]["digest"], "decision": "Approve"}
        # The CLI would need several seconds to start, in which a standby could take over.
        patch = json.dumps({"spec": {"approval": {**approval, "approver": "kubernetes-admin"}}})
        target = ("incident", incident["metadata"]["name"], "--namespace", self._namespaces[APPROVED])
        self._since[APPROVED] = time.time()
        await run("kubectl", "patch", *target, "--type=merge", "--patch", patch)

        async def list_waiting() -> list[str]:
            pages = await self._lab.list_pages()
            return [
                name
                for name, since in self._since.items()
                if not any(list_steps(incident, "Applied") for incident in self.incidents[name])
                and not select_pages(pages, self._namespaces[name], since)
            ]

        await self._wait("a fix or page", list_waiting)
        self._load = os.getloadavg()[0]

    async def wait_for_verdicts(self, names: Sequence[str] = tuple(_MODES)) -> None:
        """Wait until the Incidents of these outages have finished or wait for a user."""

        async def list_waiting() -> list[str]:
            return [name for name in names if not all(map(is_settled, self.incidents[name]))]

        await self._wait("verdicts", list_waiting)

    async def undo_fixes(self) -> None:
        """Undo every applied fix as a user would, and compare the workloads with their state before the fix."""
        await asyncio.gather(
            *(
                self._undo(name, incident["metadata"]["name"])
                for name, items in self.incidents.items()
                for incident in items
                if list_steps(incident, "Applied")
            )
        )

    def judge(self, writes: Sequence[Write], pages: Sequence[Json]) -> Result:
        observations = {
            name: Observation(
                namespace, self.incidents[name], self._since.get(name), name != PAGED, *self._undos.get(name, ())
            )
            for name, namespace in self._namespaces.items()
        }
        result = score(observations, writes, pages)
        result.load, result.notes = round(self._load, 1), self.notes
        return result

    async def _break(self, *names: str) -> None:
        for name in names:
            await self._outages[name].break_rollout(self._lab.context)
            self._broken_templates[name] = await self._read_template(name)

    async def _undo(self, name: str, incident: str) -> None:
        namespace, requested_at = self._namespaces[name], time.time()

        async def poll() -> None:
            if not list_steps(latest := await self._lab.api.get(f"{incidents(namespace)}/{incident}"), "Undone"):
                raise NotYet(latest["status"].get("message", ""))

        try:
            await self._lab.context.run_cli("undo", incident, "--namespace", namespace, "--yes")
            await wait_for(f"the undo of {name}", poll, seconds=_UNDO_SECONDS, say=self._lab.log, every=2)
        except Failure as failure:
            self._undos[name] = requested_at, str(failure)
            return
        is_restored = await self._read_template(name) == self._broken_templates[name]
        self._undos[name] = requested_at, "" if is_restored else "the undo restored another pod template"

    async def _wait(self, what: str, list_waiting: Callable[[], Awaitable[list[str]]]) -> None:
        """Wait until no outage is listed. The scoring reports those that still are at the deadline."""

        async def poll() -> None:
            await self._refresh()
            if waiting := await list_waiting():
                raise NotYet("; ".join(f"{name}: {self._describe(name)}" for name in waiting))

        with contextlib.suppress(WaitTimeout):
            await wait_for(what, poll, seconds=_RESPONSE_SECONDS, say=self._lab.log, every=3)

    async def _refresh(self) -> None:
        items = await self._lab.list_incidents()
        for name, namespace in self._namespaces.items():
            self.incidents[name] = [item for item in items if item["metadata"]["namespace"] == namespace]

    async def _read_template(self, name: str) -> Json:
        return dict((await self._lab.api.get(deployment(self._namespaces[name], "web")))["spec"]["template"])

    def _describe(self, name: str) -> str:
        return ", ".join(map(describe_outcome, self.incidents[name])) or "no Incident"
