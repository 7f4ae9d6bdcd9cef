"""The investigator process. It answers the coordinator and the console, has no key, and cannot change workloads."""

import asyncio
from contextlib import aclosing, suppress
from dataclasses import replace
from functools import partial

import structlog
from aiohttp import web
from pydantic import ValidationError

from incident_agents._investigation.checks import abridge
from incident_agents._investigation.recovery import has_recovered
from incident_agents._investigation.scope import Scope, Sources, open_live_scope
from incident_commander._core.ports import Clock, Telemetry
from incident_commander._core.ports.investigator import Asker, OnStep
from incident_commander._facts.kube import fields
from incident_commander._processes.coordinator.fix_proposals.investigator import list_incident_fixes, name_investigator
from incident_commander._processes.gateway.health import HealthServer
from incident_commander._processes.gateway.progress import MEDIA_TYPE, stream_progress
from incident_commander._processes.runtime.asker_cluster import AskerCluster
from incident_commander._processes.runtime.investigating import (
    build_sources,
    load_investigation_models,
    run_investigation,
)
from incident_commander._processes.runtime.investigator_client import ASK_PATH
from incident_commander._processes.runtime.language_models import Configuration
from incident_commander._processes.runtime.model_checks.funding import log_funding_problems
from incident_commander._processes.runtime.process import Process
from incident_commander._processes.user_requests.fix_proposals.investigator import InvestigatorFixSession
from incident_commander._reporting.llm.budget import Amount
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.investigation import DEFAULT_QUESTION, AskRequest, Investigation, Transcript
from incident_commander.errors import ClusterError, NotAnswered

AUDIENCE = "incident-commander-investigator"
"""The API server rejects tokens for this audience, so the investigator cannot act as its callers."""
_CALLERS = ("coordinator", "console", "all-in-one")
_MAX_CONCURRENT = 2
_log = structlog.get_logger(__name__)


def add_investigator(process: Process) -> None:
    """Serve questions beside the probes. Raises ``ConfigurationError``."""
    settings = process.settings
    sources = build_sources(settings, process.cluster("investigator"), process.metrics, process.traces)
    sources = replace(sources, reads_shared=settings.investigator_reads_shared)
    config = load_investigation_models(settings)
    log_funding_problems(config)
    service = InvestigatorService(
        config,
        sources,
        process.clock,
        process.telemetry,
        proposes=settings.investigator_proposes,
    )

    async def check_readiness() -> str:
        return "the process is shutting down" if process.stop.is_set() else ""

    async def serve() -> None:
        routes = [web.post(ASK_PATH, service.handle)]
        server = HealthServer(settings.health_bind, process.registry, lambda: "", check_readiness, routes=routes)
        await server.start()
        try:
            await process.stop.wait()
        finally:
            await server.stop()

    process.serve(serve)


def _report_recovery(scope: Scope, question: str) -> Transcript:
    investigation = Investigation(
        question=question,
        at=scope.end,
        engine=scope.workup.verdict.value,
        model="",
        claims=[],
        dropped=[],
        steps=[],
        partial="the failure has ended",
        cost="0",
        tokens=0,
    )
    return Transcript(investigation=investigation, results={}, explains={}, has_recovered=True)


class InvestigatorService:
    """The handler of questions."""

    def __init__(
        self,
        config: Configuration,
        sources: Sources,
        clock: Clock,
        telemetry: Telemetry | None = None,
        *,
        proposes: bool = False,
    ) -> None:
        self._proposes = proposes
        self._config, self._sources, self._clock, self._telemetry = config, sources, clock, telemetry
        self._slots = asyncio.Semaphore(_MAX_CONCURRENT)

    async def handle(self, request: web.BaseRequest) -> web.StreamResponse:
        """Authenticate the calling component, and stream the investigation."""
        try:
            caller = await self._identify_caller(request.headers.get("Authorization", "").removeprefix("Bearer "))
            if caller is None:
                return web.Response(status=401, text=f"a coordinator or console token for {AUDIENCE} is required")
            question = AskRequest.model_validate_json(await request.read())
        except ClusterError as error:
            return web.Response(status=503, text=f"the token cannot be reviewed: {error.reason}")
        except ValidationError:
            return web.Response(status=400, text="the body is not a question")
        if (question.may_propose or question.is_second_opinion) and (
            caller == "console" or (question.user, question.question) != (None, DEFAULT_QUESTION)
        ):
            return web.Response(status=403, text="only the coordinator's automatic investigation may propose a fix")
        response = web.StreamResponse(headers={"Content-Type": MEDIA_TYPE})
        with suppress(ConnectionError):
            await response.prepare(request)
            async with aclosing(stream_progress(partial(self._investigate, question))) as lines:
                async for line in lines:
                    await response.write(line)
        return response

    async def _identify_caller(self, token: str) -> str | None:
        if not token:
            return None
        review = kinds.TOKEN_REVIEW.body(spec={"token": token, "audiences": [AUDIENCE]})
        status = fields.mapping(await self._sources.cluster.create(kinds.TOKEN_REVIEW, None, review), "status")
        callers = {f"system:serviceaccount:{self._sources.operator_namespace}:{name}": name for name in _CALLERS}
        is_valid = status.get("authenticated") is True and AUDIENCE in fields.get_strings(status, "audiences")
        return callers.get(fields.text(status, "user", "username")) if is_valid else None

    async def _open_fix_session(self, incident: Incident, scope: Scope, request: AskRequest) -> InvestigatorFixSession:
        cluster, author = self._sources.cluster, name_investigator(self._sources.operator_namespace)
        session = InvestigatorFixSession(
            cluster, self._clock, author, incident, scope.scrubber, is_second_opinion=bool(request.is_second_opinion)
        )
        await session.prepare(await list_incident_fixes(cluster, incident))
        return session

    async def _investigate(self, request: AskRequest, on_step: OnStep) -> Transcript:
        if self._slots.locked():
            raise NotAnswered("the investigator is busy with other questions; ask again in a minute")
        sources, budget = self._sources, Amount(request.dollars, request.tokens)
        if request.user is not None:
            asker = Asker(request.user, tuple(request.groups), request.uid or "", request.extra or {})
            sources = replace(sources, cluster=AskerCluster(sources.cluster, asker), has_asker=True)
        async with self._slots:
            incident = Incident.model_validate(
                await sources.cluster.get(kinds.INCIDENT, request.namespace, request.name)
            )
            scope = await open_live_scope(sources, self._clock, request.namespace, incident)
            try:
                if request.user is None and has_recovered(scope):
                    _log.info("Not investigating a failure that has ended", incident=incident.key)
                    return _report_recovery(scope, request.question)
                may_propose = self._proposes and (request.may_propose or request.is_second_opinion)
                fixes = await self._open_fix_session(incident, scope, request) if may_propose else None
                result = await run_investigation(
                    self._config, scope, request.question, on_step, budget, self._telemetry, fixes
                )
            finally:
                scope.case.close()
        no_fix_reason = "a question never leads to a proposal" if self._proposes and request.user else None
        details = {"held_fix": fixes.held if fixes else None, "no_fix_reason": no_fix_reason}
        result = result.model_copy(update={"investigation": result.investigation.model_copy(update=details)})
        usage = result.investigation.model_dump(include={"cost", "tokens", "fix_proposal", "partial"}, by_alias=False)
        calls = len(result.investigation.steps[1:])
        _log.info("Investigated", incident=incident.key, user=request.user, tool_calls=calls, **usage)
        return abridge(result) if request.user is None else result  # An automatic answer is stored in the Incident.
