"""Handling of chat button presses. RBAC and admission authorise each one as the user who pressed."""

from collections.abc import Callable, Mapping

import structlog
from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster, Press
from incident_commander._processes.notifier.decisions.choice import build_request, describe_refusal
from incident_commander._processes.notifier.sample import DIGEST, build_test_reply
from incident_commander._processes.user_requests.errors import DecisionRefused
from incident_commander._processes.user_requests.submit import submit_decision
from incident_commander._reporting.history.events import build_event
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.names import FIELD_MANAGER_COORDINATOR
from incident_commander.api.reasons import Reason
from incident_commander.errors import (
    AlreadyExists,
    ClusterError,
    ConfigurationError,
    Conflict,
    Forbidden,
    Invalid,
    NotFound,
)

FIELD_MANAGER = "incident-commander-chat"

_log = structlog.get_logger(__name__)


class Decisions:
    """The handler of button presses. ``cluster`` is the notifier's client; ``as_user`` returns an impersonating one.

    ``load_users`` reloads the user mapping for each press, so removing a user takes effect immediately.
    """

    def __init__(
        self,
        cluster: Cluster,
        as_user: Callable[[str], Cluster],
        load_users: Callable[[], Mapping[tuple[str, str], str]],
        clock: Clock,
    ) -> None:
        self._cluster = cluster
        self._as_user = as_user
        self._people = load_users
        self._clock = clock

    async def handle_press(self, press: Press) -> str:
        """Handle a button press and return the reply. Repeated presses are safe."""
        log_fields = {"incident": f"{press.namespace}/{press.name}", "decision": press.decision, "person": press.person}
        try:
            reply = await self._decide(press)
        except ConfigurationError as error:
            _log.error(
                "Chat decisions are unavailable: notifications.people is invalid", problem=str(error), **log_fields
            )
            return (
                "Not recorded: notifications.people cannot be used. Ask an administrator to check the coordinator's "
                "log."
            )
        except ClusterError as error:
            _log.warning("A decision could not be recorded", problem=str(error), **log_fields)
            return (
                "The request to the API server failed, so the decision may not have been recorded. Please press again."
            )
        _log.info("A button was pressed", answer=reply, **log_fields)
        return reply

    async def _decide(self, press: Press) -> str:
        """Map the chat account to a Kubernetes user, submit the button's decision and return the chat reply."""
        user = self._people().get((press.chat, press.person))
        if press.plan_digest == DIGEST:
            return build_test_reply(user, press.person)
        try:
            stored = await self._cluster.get(kinds.INCIDENT, press.namespace, press.name)
            incident: Incident | None = Incident.model_validate(stored)
        except NotFound, ValidationError:
            incident = None
        if incident is None or press.uid not in ("", incident.metadata.uid):
            return _explain_missing(press) if user is not None else _UNKNOWN_USER_REPLY.format(press.person)
        if user is None:
            await self._post_refusal_event(incident, press, f"{press.person} is not listed in notifications.people")
            return _UNKNOWN_USER_REPLY.format(press.person)
        try:
            return await self._submit(incident, press, user)
        except NotFound:
            return _explain_missing(press)
        except Conflict:
            return "Not recorded: the Incident keeps changing. Please press again."
        except (Forbidden, Invalid) as refused:
            await self._post_refusal_event(incident, press, f"{user} was denied: {refused}")
            if _IMPERSONATION_DENIED in str(refused):
                return (
                    f"Not recorded: the operator lacks permission to impersonate {user}. Ask an administrator to "
                    "grant it."
                )
            return (
                f"Not recorded: {user} lacks permission in namespace {press.namespace}. Bind the ClusterRole "
                "incident-approver there to this user name, not to a group."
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

    async def _post_refusal_event(self, incident: Incident, press: Press, reason: str) -> None:
        """Post an Event about a refused press, once per user, button and plan."""
        message = f"{press.called} ({press.person}) pressed {press.decision} in {press.chat}: {reason}"
        key = f"{press.chat}/{press.person}/{press.decision}/{press.plan_digest}"
        body = build_event(incident, Reason.DECISION_REFUSED, message, key=key, now=self._clock.now(), warning=True)
        try:
            await self._cluster.create(
                kinds.EVENT, incident.metadata.namespace, body, field_manager=FIELD_MANAGER_COORDINATOR
            )
        except AlreadyExists:
            return
        except ClusterError as error:
            _log.warning("An Event could not be posted", problem=str(error), told=message)


def _explain_missing(press: Press) -> str:
    """Return the chat reply for a button press whose Incident does not exist in this cluster."""
    if not press.uid:
        return "This Incident no longer exists."
    origin = f" (from {press.cluster})" if press.cluster else ""
    return (
        f"Not recorded: this Incident{origin} was deleted, or the press reached another cluster that shares "
        "this Slack app. Press again or use `kubectl incident`. Each cluster needs its own app."
    )


_IMPERSONATION_DENIED = "cannot impersonate"
"""Text of the API server's error when the operator lacks the impersonate permission."""
_UNKNOWN_USER_REPLY = (
    "Not recorded: your chat account is not mapped to a Kubernetes user. An administrator can add {} to "
    "notifications.people."
)
