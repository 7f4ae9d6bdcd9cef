"""Follow-up messages with model output, similar incidents and the recovery that precedes verification.

They have their own queue and delivery state, so they never delay a page, change its state or move a reminder.
"""

import contextlib
from collections.abc import Callable, Mapping
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Any

import structlog
from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster, Destination, Notice, PatchType
from incident_commander._core.ports.destination import TakesFiles
from incident_commander._facts.kube import fields
from incident_commander._facts.text.phrases import join_sentences, shorten_clauses
from incident_commander._processes.notifier.messages import build_notice
from incident_commander._processes.notifier.proposed_fix import defuse_markup
from incident_commander._processes.notifier.quiet_hours import next_delivery_time
from incident_commander._processes.notifier.schedule import Rules
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander._reporting.history.timeline import last_serial
from incident_commander._reporting.summary.opinion import describe_opinion
from incident_commander._reporting.views.insights import Insight, list_insights
from incident_commander.api import kinds
from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.meta import format_time
from incident_commander.api.names import FIELD_MANAGER_COORDINATOR
from incident_commander.api.notification_policy import Notify
from incident_commander.api.paging import PageState
from incident_commander.api.reasons import Reason
from incident_commander.errors import NotDelivered, NotFound

INSIGHTS = "Insights"
_BATCH_DELAY = timedelta(seconds=20)
"""Lets several providers respond before one message is sent."""
_MAX_AGE = timedelta(minutes=30)
_RETRY_SECONDS = 120.0
_MAX_TEXT_LENGTH = 300
_ADVICE_AT = "adviceAt"
"""An investigation is dated by its start, so a quicker insight would move a shared cursor past it."""
_SHOWN_PROMPTS = ("explain/", "guidance/", "recall/")

_log = structlog.get_logger(__name__)


class InsightDelivery:
    """Sends new insights and recovery reports to a destination that was notified of an ongoing Incident."""

    def __init__(
        self,
        name: str,
        destination: Destination,
        cluster: Cluster,
        clock: Clock,
        rules: Callable[[], Rules | None],
        *,
        is_chat: bool = False,
    ) -> None:
        self._is_chat = is_chat
        self._name, self._destination = name, destination
        self._cluster, self._clock, self._rules = cluster, clock, rules

    def interest(self, body: Mapping[str, Any]) -> datetime | None:
        """Return the time of the next undelivered follow-up, or None."""
        return self._find_recovery(body) or self._find_insight(body, _ADVICE_AT) or self._find_insight(body)

    def _find_recovery(self, body: Mapping[str, Any]) -> datetime | None:
        """Return when the condition Recovered changed, if that is news. After verification, the outcome is sent."""
        state, condition = (
            fields.mapping(body, "status", "told", self._name),
            fields.condition(body, ConditionType.RECOVERED),
        )
        at, started_at = (
            fields.moment(condition, "lastTransitionTime"),
            fields.moment(body, "status", "verification", "startedAt"),
        )
        if not (state.get("at") and at and started_at) or fields.text(body, "status", "phase") != Phase.VERIFYING:
            return None
        is_new = at > max(started_at, fields.moment(state, "recoveryAt") or started_at)
        is_wanted = is_new and state.get("page") != PageState.DIGESTED and self._is_chat
        return at if is_wanted else None

    def _find_insight(self, body: Mapping[str, Any], cursor: str = "insightsAt") -> datetime | None:
        status = fields.mapping(body, "status")
        state = fields.mapping(status, "told", self._name)
        if not state.get("at") or state.get("page") in (PageState.RESOLVED, PageState.DIGESTED):
            return None
        answers = fields.items(status, "explanation", "answers")
        results = [a for a in answers if a.get("used") and fields.text(a, "prompt").startswith(_SHOWN_PROMPTS)]
        results += [status["memory"]] if fields.items(status, "memory", "matches") else []
        if cursor == _ADVICE_AT:
            results = [status["investigation"]] if _has_advice(status) else []
        oldest = self._clock.now() - _MAX_AGE
        since = max(oldest, fields.moment(state, cursor) or oldest)
        return max((at for result in results if (at := fields.moment(result, "at")) and at > since), default=None)

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Send the message if it is due, and return the requeue delay in seconds. Raises ``ClusterError``."""
        try:
            body = await self._cluster.get(kinds.INCIDENT, namespace, name)
            incident = Incident.model_validate(body)
        except NotFound, ValidationError:
            return None
        now = self._clock.now()
        routes = self._list_routes(incident, now)
        if (changed_at := self._find_recovery(body)) and any(route.follow_up for route in routes):
            return await self._send(incident, _build_recovery_notice(incident, now), "recoveryAt", changed_at)
        # By default only destinations that accept files get insights: a webhook may treat any message as a page.
        cursor = _ADVICE_AT if self._find_insight(body, _ADVICE_AT) else "insightsAt"
        by_default, newest = isinstance(self._destination, TakesFiles), self._find_insight(body, cursor)
        if newest is None or not any(by_default if route.insights is None else route.insights for route in routes):
            return None
        if now < newest + _BATCH_DELAY:
            return (newest + _BATCH_DELAY - now).total_seconds()
        return await self._send(incident, _build_notice(incident, now, cursor), cursor, newest)

    async def _send(self, incident: Incident, notice: Notice, cursor: str, newest: datetime) -> float | None:
        """Send a follow-up, and store its time in the field ``cursor`` of the destination's status."""
        topic = "Advice" if cursor == _ADVICE_AT else notice.event
        key = f"{incident.metadata.uid}/{topic}/{newest:%Y%m%dT%H%M%SZ}"
        try:
            await self._destination.send(notice, key, incident.status.told[self._name].thread)
        except NotDelivered as error:
            _log.warning(
                f"{notice.event} could not be sent", incident=incident.key, destination=self._name, problem=str(error)
            )
            if not error.final:
                return _RETRY_SECONDS
        with contextlib.suppress(NotFound):
            await self._cluster.patch(
                kinds.INCIDENT,
                incident.metadata.namespace,
                incident.metadata.name,
                {"status": {"told": {self._name: {cursor: format_time(newest)}}}},
                patch_type=PatchType.MERGE,
                subresource="status",
                field_manager=FIELD_MANAGER_COORDINATOR,
            )
        return None

    def _list_routes(self, incident: Incident, now: datetime) -> list[Notify]:
        """Return this destination's routes in the matching NotificationPolicies that are outside their quiet hours."""
        rules = self._rules()
        return [
            route
            for policy in (rules.select_policies(incident) if rules else ())
            if next_delivery_time(policy.spec.quiet_hours, incident.severity, now) == now
            for route in policy.spec.notify
            if route.destination == self._name
        ]


def _has_advice(status: Mapping[str, Any]) -> bool:
    """Return True if the investigation has advice, or is a second opinion on the plan that still awaits approval."""
    if digest := fields.text(status, "investigation", "planDigest"):
        return status.get("phase") == Phase.AWAITING_APPROVAL and digest == fields.text(status, "plan", "digest")
    return bool(fields.mapping(status, "investigation", "advice"))


def _build_recovery_notice(incident: Incident, now: datetime) -> Notice:
    """Build a follow-up with the latest recovery or relapse."""
    timeline = incident.status.timeline
    entry = next((e for e in reversed(timeline) if e.reason in (Reason.RECOVERED, Reason.RELAPSED)), timeline[-1])
    event = Reason.RECOVERED if incident.status.recovery else Reason.RELAPSED
    notice = build_notice(incident, entry.serial or 0, event.value, now)
    message = f"{notice.message[:1].upper()}{notice.message[1:]}."
    return replace(notice, message=message, wanted="", evidence=(), blast_radius="", changes=())


def _build_notice(incident: Incident, now: datetime, cursor: str) -> Notice:
    """Build a follow-up that lists model output and similar incidents, without the plan or decision buttons."""
    insights = list_insights(incident)
    if cursor == _ADVICE_AT and (investigation := incident.status.investigation) and (advice := investigation.advice):
        text = defuse_markup(f"Use Runbook {advice.runbook}. {advice.text}" if advice.runbook else advice.text)
        insights = [Insight(label="Model's advice (unchecked)", text=text, sources=[investigation.model])]
    lines = [
        f"{item.label}: {shorten_clauses(item.text, _MAX_TEXT_LENGTH)} ({', '.join(item.sources)})"
        for item in redact_for_audience(insights, incident)
    ]
    if cursor == _ADVICE_AT and (opinion := redact_for_audience(describe_opinion(incident), incident)):
        lines = [defuse_markup(join_sentences([sentence])) for sentence in opinion]
    return replace(
        build_notice(incident, last_serial(incident.status.timeline), INSIGHTS, now),
        message="Background from language models or past incidents. It is not reviewed and does not affect the plan.",
        evidence=tuple(lines),
        at=now,
        act_by=None,
        wanted="",
        plan="",
        blast_radius="",
        changes=(),
        decisions=(),
    )
