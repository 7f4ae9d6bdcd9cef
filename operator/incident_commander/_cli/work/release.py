"""Wait for a deployment's verdict, or judge past releases."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta
from functools import partial
from typing import NamedTuple

from incident_commander._cli.options import Output
from incident_commander._cli.render import release as render
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.deployments import Deployment
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.gather import Addresses, open_prometheus
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.progress import show_progress
from incident_commander._cli.work.session import CommandContext, create_console
from incident_commander._cli.work.span import parse_duration_option
from incident_commander._core.ports import Metrics, Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.releases.gather import analyse_release, read_evidence
from incident_commander._facts.releases.history import read_past_releases
from incident_commander._facts.releases.release import Release
from incident_commander._facts.releases.traffic import MIN_STEP_SECONDS
from incident_commander._facts.releases.verdict import Analysis, Reason, Verdict
from incident_commander._facts.releases.waiting import poll_release
from incident_commander._facts.snapshot.evidence import Evidence, build_target_ref
from incident_commander._reporting.views.change_advice import parse_incidents
from incident_commander._reporting.views.deployment_verdict import judge_by_events, judge_by_incidents
from incident_commander.api import kinds
from incident_commander.api.meta import format_time
from incident_commander.errors import Forbidden, MetricsUnavailable, NotFound, Throttled, Unavailable

_MAX_HISTORY = timedelta(days=90)
_MAX_OUTAGE = timedelta(minutes=1)
_EXIT_CODES = {Verdict.REVERTED: ExitCode.REVERTED, Verdict.REGRESSED: ExitCode.REGRESSED, Verdict.GOOD: ExitCode.DONE}
"""The first of these verdicts that a release has decides."""
_WORST_FIRST = (Verdict.REGRESSED, Verdict.PENDING, Verdict.NOT_JUDGED, Verdict.GOOD)
_PASS_URL = "pass --prometheus-url, for example http://localhost:9090 after `kubectl port-forward`"


class _Result(NamedTuple):
    workload: str
    release: Release | None
    analysis: Analysis


async def report_status(
    ctx: CommandContext, target: str, addresses: Addresses, *, since: str | None, wait: str, output: Output
) -> ExitCode:
    """Print the verdict on the latest deployment, or on each of a workload's releases in the period ``since``."""
    ctx.set_operation(f"judge the release of {target}", ctx.namespace)
    deployment = Deployment.parse(target, ctx.operation)
    max_wait = parse_duration_option(wait, "--timeout", ctx.operation)
    window = None if since is None else parse_duration_option(since, "--since", ctx.operation)
    if window is not None and not timedelta(0) < window <= _MAX_HISTORY:
        raise CommandError(ctx.operation, "--since is out of range", "use a period from 1s to 90d", ExitCode.USAGE)
    if window and not deployment.is_workload:
        raise CommandError(ctx.operation, "--since judges one workload", "name it, as in deploy/web", ExitCode.USAGE)
    async with open_prometheus(addresses) as metrics:
        status = _Status(ctx, metrics, deployment, output)
        try:
            verdicts = await status.report_history(window) if window else {await status.report_latest(max_wait)}
        except MetricsUnavailable as error:
            raise CommandError(
                ctx.operation, str(error), "check --prometheus-url and retry", ExitCode.CLUSTER
            ) from error
    return next((code for verdict, code in _EXIT_CODES.items() if verdict in verdicts), ExitCode.UNDECIDED)


class _Status:
    def __init__(self, ctx: CommandContext, metrics: Metrics | None, deployment: Deployment, output: Output) -> None:
        self._ctx, self._metrics, self._deployment, self._output = ctx, metrics, deployment, output
        self._target = {"kind": deployment.kind.kind, "namespace": ctx.namespace, "name": deployment.name}
        self._progress = create_console(stderr=True)
        self._followed: dict[str, Release | None] = {}

    async def report_latest(self, max_wait: timedelta) -> Verdict:
        workload, release, analysis = await self._wait(max_wait)
        if self._output is Output.TABLE:
            name = " ".join(dict.fromkeys(filter(None, (str(self._deployment), workload))))
            render.print_verdict(self._ctx.out, name, release, analysis)
            if analysis.incident:
                self._ctx.print_command("Details", f"{self._ctx.program} show {analysis.incident} {self._ctx.flag()}")
        else:
            header = {"target": self._target, "workload": workload or None}
            print_data(self._ctx.out, {**header, **render.to_json(release, analysis)}, self._output)
        return analysis.verdict

    async def report_history(self, window: timedelta) -> set[Verdict]:
        if (metrics := self._metrics) is None:
            raise CommandError(self._ctx.operation, "--since needs Prometheus", _PASS_URL, ExitCode.USAGE)
        with show_progress(self._progress, "querying Prometheus"):
            evidence, (workload,) = await self._read()
            releases, start = await read_past_releases(metrics, evidence, workload, window)
            results = [(release, await analyse_release(metrics, evidence, release)) for release in releases]
        if self._output is Output.TABLE:
            render.print_history(self._ctx.out, results, start)
        else:
            header = {"target": self._target, "historyStart": start and format_time(start)}
            print_data(self._ctx.out, {**header, "releases": [render.to_json(*r) for r in results]}, self._output)
        return {analysis.verdict for _, analysis in results}

    async def _read(self) -> tuple[Evidence, list[Object]]:
        ctx = self._ctx
        evidence = await read_evidence(ctx.cluster, ctx.namespace, ctx.now())
        if not evidence.was_collected(kinds.CONFIG_MAP):  # An edit would get the previous release's verdict.
            raise Forbidden(f"listing configmaps in namespace {ctx.namespace} is forbidden")
        return evidence, self._deployment.list_workloads(evidence, ctx.operation)

    async def _wait(self, max_wait: timedelta) -> _Result:
        now, shown = self._ctx.now, None
        polled_at = now()
        deadline = polled_at + max_wait
        result = await self._poll()
        while (analysis := result.analysis).verdict is Verdict.PENDING:
            if (remaining := (deadline - now()).total_seconds()) <= 0:
                message = f"the timeout expired: {analysis.message}"
                expired = replace(analysis, verdict=Verdict.NOT_JUDGED, reason=Reason.TIMEOUT, message=message)
                return result._replace(analysis=expired)
            if shown != (message := f"Waiting for {result.workload}: {analysis.message}"):
                shown = message
                self._progress.print(styled(shown), soft_wrap=True)
            # Poll just after each interval ends.
            await asyncio.sleep(min(remaining, MIN_STEP_SECONDS + 1 - now().timestamp() % MIN_STEP_SECONDS))
            try:
                result = await self._poll()
                polled_at = now()
            except MetricsUnavailable, Throttled, Unavailable:
                if now() >= min(deadline, polled_at + _MAX_OUTAGE):
                    raise
        return result

    async def _poll(self) -> _Result:
        """Return the operator's finding, or else the worst verdict among the workloads that were changed."""
        evidence, workloads = await self._read()
        if finding := await self._read_finding(self._deployment.list_objects(evidence, workloads)):
            return _Result("", None, replace(finding, message=redact(finding.message)))
        analyse = partial(analyse_release, self._metrics, evidence) if self._metrics else self._read_recorded
        results = []
        for workload in workloads:
            name = build_target_ref(workload).short_ref
            release, analysis = await poll_release(analyse, evidence, workload, self._followed.get(name))
            self._followed[name] = release
            results.append(_Result(name, release, analysis))
        changed = [r for r in results if r.release or r.analysis.verdict is Verdict.PENDING] or results
        return min(changed, key=lambda result: _WORST_FIRST.index(result.analysis.verdict))

    async def _read_finding(self, objects: list[Object]) -> Analysis | None:
        ctx = self._ctx
        try:
            incidents: Sequence[Object] = await ctx.cluster.list(kinds.INCIDENT, ctx.namespace)
        except (Forbidden, NotFound) as error:
            if self._metrics:
                return None
            if isinstance(error, Forbidden):
                raise
            raise CommandError(ctx.operation, "the operator is not installed", _PASS_URL, ExitCode.USAGE) from None
        if not incidents or (deployed_at := await self._deployment.read_time(ctx.cluster, objects)) is None:
            return None
        members = {f"{obj['kind']}/{fields.name(obj)}" for obj in objects}
        return judge_by_incidents(parse_incidents(incidents), members, deployed_at)

    async def _read_recorded(self, release: Release) -> Analysis:
        ctx, selector = self._ctx, f"involvedObject.name={fields.name(release.workload)}"
        return judge_by_events(await ctx.cluster.list(kinds.EVENT, ctx.namespace, fields=selector), release, ctx.now())
