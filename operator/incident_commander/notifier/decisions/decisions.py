"""From a press to a write in the name of who pressed. RBAC and admission decide whether that person may."""

from __future__ import annotations

from collections.abc import Callable, Mapping

import structlog
from pydantic import ValidationError

from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.names import FIELD_MANAGER_COORDINATOR
from incident_commander.api.reasons import Reason
from incident_commander.decisions.errors import DecisionRefused
from incident_commander.decisions.submit import submit_decision
from incident_commander.errors import (
    AlreadyExists,
    ClusterError,
    ConfigurationError,
    Conflict,
    Forbidden,
    Invalid,
    NotFound,
)
from incident_commander.history.events import event
from incident_commander.notifier.decisions.choice import build_request, describe_refusal
from incident_commander.notifier.sample import DIGEST, answer
from incident_commander.ports import Clock, Cluster, Press

FIELD_MANAGER = "incident-commander-chat"

_log = structlog.get_logger("incident_commander.decisions")


class Decisions:
    """``cluster`` is the notifier's own, ``as_user`` the same with the identity of a person, for this one write.

    ``people`` reads the table anew for each press: who is taken out of it decides nothing any more.
    """

    def __init__(
        self,
        cluster: Cluster,
        as_user: Callable[[str], Cluster],
        people: Callable[[], Mapping[tuple[str, str], str]],
        clock: Clock,
    ) -> None:
        self._cluster = cluster
        self._as_user = as_user
        self._people = people
        self._clock = clock

    async def answer(self, press: Press) -> str:
        """See to a press, and say what came of it. The same press may come again."""
        about = {"incident": f"{press.namespace}/{press.name}", "decision": press.decision, "person": press.person}
        try:
            told = await self._decide(press)
        except ConfigurationError as error:
            _log.error("Nobody can decide in a chat: the table of people cannot be used", problem=str(error), **about)
            return "The table of people cannot be used, so nothing was decided. Please tell an administrator."
        except ClusterError as error:
            _log.warning("A decision could not be recorded", problem=str(error), **about)
            return "The cluster did not answer, so it is not known whether this was recorded. Please press again."
        _log.info("A button was pressed", answer=told, **about)
        return told

    async def _decide(self, press: Press) -> str:
        user = self._people().get((press.chat, press.person))
        if press.plan_digest == DIGEST:
            return answer(user, press.person)
        try:
            stored = await self._cluster.get(kinds.INCIDENT, press.namespace, press.name)
            incident: Incident | None = Incident.model_validate(stored)
        except (NotFound, ValidationError):
            incident = None
        if incident is None or press.uid not in ("", incident.metadata.uid):
            return _explain_missing(press) if user is not None else _UNKNOWN.format(press.person)
        if user is None:
            await self._tell_of(incident, press, f"{press.person} is in no table of people")
            return _UNKNOWN.format(press.person)
        try:
            return await self._submit(incident, press, user)
        except NotFound:
            return _explain_missing(press)
        except Conflict:
            return "The Incident keeps changing just now, so nothing was recorded. Please press again."
        except (Forbidden, Invalid) as refused:
            await self._tell_of(incident, press, f"{user} may not: {refused}")
            if _OUR_OWN_FAULT in str(refused):
                return f"The operator may not act in the name of {user} yet. Please tell an administrator."
            return (
                f"Sorry, {user} may not do this in namespace {press.namespace}. It takes the ClusterRole "
                "incident-approver there, bound to that very name."
            )

    async def _submit(self, incident: Incident, press: Press, user: str) -> str:
        """Submit the decision as the user, and return the reply."""
        cluster, clock = self._as_user(user), self._clock
        try:
            request = build_request(press, user)
            change = await submit_decision(
                cluster, incident, request, field_manager=FIELD_MANAGER, now=clock.now, sleep=clock.sleep
            )
        except DecisionRefused as refusal:
            # The reply reveals the Incident's state, so the user needs permission to read it.
            await cluster.get(kinds.INCIDENT, press.namespace, press.name)
            return describe_refusal(refusal, incident)
        return change.message

    async def _tell_of(self, incident: Incident, press: Press, why: str) -> None:
        """An Event says who tried, once for each person, button and plan."""
        message = f"{press.called} ({press.person}) pressed {press.decision} in {press.chat}: {why}"
        key = f"{press.chat}/{press.person}/{press.decision}/{press.plan_digest}"
        body = event(incident, Reason.DECISION_REFUSED, message, key=key, now=self._clock.now(), warning=True)
        try:
            await self._cluster.create(
                kinds.EVENT, incident.metadata.namespace, body, field_manager=FIELD_MANAGER_COORDINATOR
            )
        except AlreadyExists:
            return
        except ClusterError as error:
            _log.warning("An Event could not be posted", problem=str(error), told=message)


def _explain_missing(press: Press) -> str:
    if not press.uid:
        return "There is no such Incident any more."
    origin = f" (from {press.cluster})" if press.cluster else ""
    return (
        f"Nothing was decided: this Incident{origin} was deleted, or the press reached another cluster that shares "
        "this Slack app. Press again or use `kubectl incident`. Each cluster needs its own app."
    )


_OUR_OWN_FAULT = "cannot impersonate"
"""As the API server refuses who has no right to act in another's name, before it looks at anything else."""
_UNKNOWN = (
    "Sorry, nothing here says who you are to the cluster, so you cannot decide. An administrator can add {} to "
    "notifications.people."
)
