"""Wait for a release's verdict, or judge past releases."""

import asyncio
from dataclasses import replace
from datetime import timedelta

from incident_commander._cli.options import Output
from incident_commander._cli.render import release as render
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.gather import Addresses, open_prometheus
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.progress import show_progress
from incident_commander._cli.work.session import CommandContext, create_console
from incident_commander._cli.work.span import parse_duration_option
from incident_commander._cli.work.targets import TARGETS, parse_target
from incident_commander._core.ports import Metrics, Object
from incident_commander._facts.releases.gather import analyse_release, read_evidence
from incident_commander._facts.releases.history import read_past_releases
from incident_commander._facts.releases.release import Release
from incident_commander._facts.releases.traffic import MIN_STEP_SECONDS
from incident_commander._facts.releases.verdict import Analysis, Reason, Verdict
from incident_commander._facts.releases.waiting import poll_release
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import format_time
from incident_commander.errors import Forbidden, MetricsUnavailable, Throttled, Unavailable

_MAX_HISTORY = timedelta(days=90)
_MAX_OUTAGE = timedelta(minutes=1)


async def report_status(
    ctx: CommandContext, target: str, addresses: Addresses, *, since: str | None, wait: str, output: Output
) -> ExitCode:
    """Print the verdict on the latest release, or on each one in the period ``since``."""
    ctx.set_operation(f"judge the release of {target}", ctx.namespace)
    kind, name = parse_target(target, ctx.operation, tuple(t for t in TARGETS if t[0] in LONG_RUNNING_KINDS))
    max_wait = parse_duration_option(wait, "--timeout", ctx.operation)
    window = None if since is None else parse_duration_option(since, "--since", ctx.operation)
    if window is not None and not timedelta(0) < window <= _MAX_HISTORY:
        raise CommandError(ctx.operation, "--since is out of range", "use a period from 1s to 90d", ExitCode.USAGE)
    async with open_prometheus(addresses) as metrics:
        if metrics is None:
            advice = "pass --prometheus-url, for example http://localhost:9090 after `kubectl port-forward`"
            raise CommandError(ctx.operation, "no Prometheus URL is set", advice, ExitCode.USAGE)
        status = _Status(ctx, metrics, kind, name, output)
        try:
            verdicts = await status.report_history(window) if window else {await status.report_latest(max_wait)}
        except MetricsUnavailable as error:
            raise CommandError(
                ctx.operation, str(error), "check --prometheus-url and retry", ExitCode.CLUSTER
            ) from error
    if Verdict.REGRESSED in verdicts:
        return ExitCode.REGRESSED
    return ExitCode.DONE if Verdict.GOOD in verdicts else ExitCode.UNDECIDED


class _Status:
    def __init__(self, ctx: CommandContext, metrics: Metrics, kind: Kind, name: str, output: Output) -> None:
        self._ctx, self._metrics, self._kind, self._name, self._output = ctx, metrics, kind, name, output
        self._target = {"kind": kind.kind, "namespace": ctx.namespace, "name": name}
        self._progress = create_console(stderr=True)

    async def report_latest(self, max_wait: timedelta) -> Verdict:
        release, analysis = await self._wait(max_wait)
        if self._output is Output.TABLE:
            render.print_verdict(self._ctx.out, f"{self._kind.kind}/{self._name}", release, analysis)
        else:
            print_data(self._ctx.out, {"target": self._target, **render.to_json(release, analysis)}, self._output)
        return analysis.verdict

    async def report_history(self, window: timedelta) -> set[Verdict]:
        with show_progress(self._progress, "querying Prometheus"):
            evidence, workload = await self._read()
            releases, start = await read_past_releases(self._metrics, evidence, workload, window)
            results = [(release, await analyse_release(self._metrics, evidence, release)) for release in releases]
        if self._output is Output.TABLE:
            render.print_history(self._ctx.out, results, start)
        else:
            header = {"target": self._target, "historyStart": start and format_time(start)}
            print_data(self._ctx.out, {**header, "releases": [render.to_json(*r) for r in results]}, self._output)
        return {analysis.verdict for _, analysis in results}

    async def _read(self) -> tuple[Evidence, Object]:
        ctx = self._ctx
        workload = await ctx.cluster.get(self._kind, ctx.namespace, self._name)
        evidence = await read_evidence(ctx.cluster, ctx.namespace, ctx.now())
        if not evidence.was_collected(kinds.CONFIG_MAP):  # An edit would get the previous release's verdict.
            raise Forbidden(f"listing configmaps in namespace {ctx.namespace} is forbidden")
        return evidence, workload

    async def _wait(self, max_wait: timedelta) -> tuple[Release | None, Analysis]:
        now, shown = self._ctx.now, None
        polled_at = now()
        deadline = polled_at + max_wait
        release, analysis = await poll_release(self._metrics, *await self._read(), None)
        while analysis.verdict is Verdict.PENDING:
            if (remaining := (deadline - now()).total_seconds()) <= 0:
                message = f"the timeout expired: {analysis.message}"
                return release, replace(analysis, verdict=Verdict.NOT_JUDGED, reason=Reason.TIMEOUT, message=message)
            if shown != analysis.message:
                shown = analysis.message
                self._progress.print(styled(f"Waiting: {shown}"), soft_wrap=True)
            # Poll just after each interval ends.
            await asyncio.sleep(min(remaining, MIN_STEP_SECONDS + 1 - now().timestamp() % MIN_STEP_SECONDS))
            try:
                release, analysis = await poll_release(self._metrics, *await self._read(), release)
                polled_at = now()
            except MetricsUnavailable, Throttled, Unavailable:
                if now() >= min(deadline, polled_at + _MAX_OUTAGE):
                    raise
        return release, analysis
