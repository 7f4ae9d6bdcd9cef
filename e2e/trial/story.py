"""Ships a release that is Ready but fails requests, and shows what the operator does about it."""

import time
from collections.abc import Iterator
from dataclasses import dataclass, field

from rich.console import Group
from rich.text import Text

from e2e.harness.api import Api, deployment, incidents
from e2e.harness.commands import run
from e2e.harness.monitoring import Monitoring
from e2e.harness.waiting import Failure, NotYet, wait_for
from e2e.trial import images
from e2e.trial.installation import SHOP
from e2e.trial.progress import Progress, format_duration
from incident_commander._cli.render.demo import Mood, Section
from incident_commander._facts.metrics.series import inline
from incident_commander._reporting.formatting.members import list_members
from incident_commander._reporting.formatting.plans import describe_votes, plan_rows
from incident_commander.api.certainty import (
    describe_certainty,
)
from incident_commander.api.incident import CheckResult, Incident, Outcome, Phase, StepOutcome
from incident_commander.api.statement import Decision

BASELINE_SECONDS = 120
"""The agents attribute errors to a release only if the series was steady before it."""
_INCIDENT_SECONDS = 600
_REQUESTS = f'sum(rate(http_requests_total{{namespace="{SHOP}"}}[20s]))'
_ERROR_RATIO = f'sum(rate(http_requests_total{{namespace="{SHOP}",code=~"5.."}}[20s])) / {_REQUESTS}'


@dataclass
class Story:
    api: Api
    monitoring: Monitoring
    progress: Progress
    ratios: list[tuple[float, float]] = field(default_factory=list)
    shown: set[str] = field(default_factory=set)

    async def play(self, healthy_since: float) -> str:
        """Return the Incident's name. Raises ``Failure`` unless the fix was verified and the errors stopped."""
        await self._record_baseline(healthy_since)
        before, released = self.ratios[-1][1], time.time()
        target = (f"--namespace={SHOP}", "deployment/web")
        async with self.progress.step("Releasing", transient=True):
            await run("kubectl", "set", "image", *target, f"web={images.FAILING_SHOP}")
            await run("kubectl", "rollout", "status", *target, seconds=180)
        self._show(Section("Release", images.FAILING_SHOP, Text("the rollout succeeded, and all pods are Ready")))
        async with self.progress.step("Watching", transient=True):
            incident = await wait_for("a fix", self._follow, seconds=_INCIDENT_SECONDS, say=self.progress, every=2)
        name, status = incident.metadata.name, incident.status
        details = f"For details: source out/try/env && kubectl incident show {name} -n {SHOP}"
        if status.outcome is not Outcome.REMEDIATED:
            raise Failure(f"expected a verified fix, but the Incident is {status.phase}: {status.message}\n{details}")
        after = await self._sample()
        image = (await self.api.get(deployment(SHOP, "web")))["spec"]["template"]["spec"]["containers"][0]["image"]
        if after != 0 or image != images.HEALTHY_SHOP:
            raise Failure(f"the fix was verified, but web runs {image} with an error ratio of {after}\n{details}")
        patched = status.execution.attempts[-1].started_at.timestamp()
        peak = max(ratio for _, ratio in self.ratios)
        plot = f"{inline(self.ratios, at=patched)} {before:.0%} → {peak:.0%} → {after:.0%}"
        self._show(Section("Error ratio", plot, Text("from Prometheus; | marks the rollback", "dim"), Mood.GOOD))
        timing = Text(f"rolled back {format_duration(patched - released)} after the release")
        self._show(Section("Verdict", f"{status.phase}: {status.outcome}", timing, Mood.GOOD))
        return name

    async def _record_baseline(self, healthy_since: float) -> None:
        async def poll() -> float:
            ratio, rate = await self._sample(), await self.monitoring.read_value(_REQUESTS)
            if ratio is None or rate is None:
                raise NotYet("Prometheus has no requests of the shop")
            if (remaining := healthy_since + BASELINE_SECONDS - time.time()) > 0:
                raise NotYet(f"{remaining:.0f} s to go")
            return rate

        async with self.progress.step("Measuring", transient=True):
            rate = await wait_for("a baseline", poll, seconds=2 * BASELINE_SECONDS, say=self.progress, every=2)
        self._show(Section("Baseline", f"{rate:.0f} requests a second, {self.ratios[-1][1]:.0%} errors"))

    async def _sample(self) -> float | None:
        if (ratio := await self.monitoring.read_value(_ERROR_RATIO)) is not None:
            self.ratios.append((time.time(), ratio))
        return ratio

    async def _follow(self) -> Incident:
        """Show new stages, and return the Incident once it finishes or needs a user."""
        ratio = await self._sample()
        errors = "no data" if ratio is None else f"{ratio:.0%} errors"
        if not (items := await self.api.items(incidents(SHOP))):
            raise NotYet(f"{errors}, {', '.join(await self.monitoring.alerts(SHOP)) or 'no alert yet'}")
        incident = Incident.model_validate(min(items, key=lambda item: item["metadata"]["creationTimestamp"]))
        for section in _iter_stages(incident):
            self._show(section)
        if not incident.status.phase.terminal and incident.status.phase is not Phase.AWAITING_APPROVAL:
            raise NotYet(f"{errors}, {incident.status.phase}")
        return incident

    def _show(self, section: Section) -> None:
        if section.title not in self.shown:
            self.shown.add(section.title)
            self.progress.console.print(section.render())


def _iter_stages(incident: Incident) -> Iterator[Section]:
    """Yield a section for each completed stage."""
    status = incident.status
    for alert in incident.spec.alerts[:1]:
        verdict = f"{alert.labels['alertname']} opened Incident {incident.metadata.name}"
        yield Section("Alert", verdict, Text(alert.annotations.get("summary", "")), Mood.BAD)
    for best in status.hypotheses[:1]:
        yield Section("Diagnosis", f"{best.cause}, {describe_certainty(best)}", Text(best.summary))
    if status.plan is not None:
        yield Section("Plan", next((text for _, text in plan_rows(status.plan)), "escalate to on-call"))
    if status.consensus.certificate is not None:
        votes = (_mark(v.decision is Decision.APPROVE, f"{v.agent}: {v.message}") for v in status.consensus.votes)
        yield Section("Votes", describe_votes(status.consensus, list_members(incident)), Group(*votes), Mood.GOOD)
    if any(attempt.outcome is StepOutcome.APPLIED for attempt in status.execution.attempts):
        yield Section("Rollback", "applied by the executor", tone=Mood.GOOD)
    if status.phase.terminal and (verification := status.verification) is not None and verification.result:
        checks = (_mark(check.result is CheckResult.PASS, check.message) for check in verification.checks)
        mood = Mood.GOOD if verification.result is CheckResult.PASS else Mood.BAD
        yield Section("Verification", verification.result, Group(*checks), mood)


def _mark(passed: bool, message: str) -> Text:
    return Text.assemble(("✓ ", "green") if passed else ("- ", "yellow"), message)
