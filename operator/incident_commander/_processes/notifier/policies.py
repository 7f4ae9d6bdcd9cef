"""Polling and validation of NotificationPolicies, and updates of their status."""

import contextlib
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from datetime import datetime

import structlog
from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster, Object, PatchType
from incident_commander._facts.kube import fields
from incident_commander._processes.notifier.quiet_hours import find_zone, next_delivery_time
from incident_commander._processes.notifier.schedule import Rules
from incident_commander.api import kinds
from incident_commander.api.conditions import PolicyConditionType, set_condition
from incident_commander.api.duration import parse_duration
from incident_commander.api.meta import Condition, ObjectMeta
from incident_commander.api.names import FIELD_MANAGER_COORDINATOR
from incident_commander.api.notification_policy import (
    NotificationPolicy,
    NotificationPolicySpec,
    NotificationPolicyStatus,
    Notify,
    list_destinations,
)
from incident_commander.api.reasons import NotificationReason
from incident_commander.api.statement import Severity
from incident_commander.errors import Forbidden, NotFound

READ_SECONDS = 5.0

_log = structlog.get_logger(__name__)


class Policies:
    """The active NotificationPolicies. ``problems`` returns each destination's delivery error, empty if healthy."""

    def __init__(
        self,
        cluster: Cluster,
        clock: Clock,
        otherwise: NotificationPolicy,
        problems: Callable[[], Mapping[str, str]],
    ) -> None:
        self._cluster = cluster
        self._clock = clock
        self._default_policy = otherwise
        self._problems = problems
        self.rules: Rules | None = None
        """The routing rules, or None before the first read."""

    async def read(self) -> float:
        """Reload the policies, and return the seconds until the next poll. Raises ``ClusterError``."""
        try:
            bodies = await self._cluster.list(kinds.NOTIFICATION_POLICY)
        except (NotFound, Forbidden) as error:  # The installed CRDs or RBAC rules are outdated.
            if self.rules is None:
                _log.warning("Cannot list NotificationPolicies; using the default routing", problem=str(error))
                self.rules = Rules((), self._default_policy)
            return READ_SECONDS
        policies, errors = parse_policies(bodies)
        self.rules = Rules(tuple(policies), self._default_policy)
        problems, now = self._problems(), self._clock.now()
        by_name = {policy.metadata.name: policy for policy in policies}
        for body in bodies:
            name = fields.name(body)
            if (policy := by_name.get(name)) is not None:
                await self._store(body, review(policy, problems, now))
            elif await self._store(body, build_invalid_conditions(body, errors[name], now)):
                _log.error("Ignoring an invalid NotificationPolicy", policy=name)
        return READ_SECONDS

    async def _store(self, body: Object, conditions: list[Condition]) -> bool:
        """Update a policy's status, and return True if it changed."""
        meta = ObjectMeta.model_validate(body["metadata"])
        status = NotificationPolicyStatus(observed_generation=meta.generation, conditions=conditions).to_json()
        if status == fields.mapping(body, "status"):
            return False
        with contextlib.suppress(NotFound):
            await self._cluster.patch(
                kinds.NOTIFICATION_POLICY,
                None,
                meta.name,
                {"metadata": {"uid": meta.uid}, "status": status},
                patch_type=PatchType.MERGE,
                subresource="status",
                field_manager=FIELD_MANAGER_COORDINATOR,
            )
        return True


def build_default_policy(destinations: Collection[str]) -> NotificationPolicy:
    """Build the default policy, which sends events that need action to every destination."""
    notify = [Notify(destination=name) for name in destinations]
    return NotificationPolicy(metadata=ObjectMeta(), spec=NotificationPolicySpec(notify=notify))


def parse_policies(bodies: Sequence[Object]) -> tuple[list[NotificationPolicy], dict[str, str]]:
    """Return the valid policies, and the validation error of each invalid one by name."""
    policies, errors = [], {}
    for body in bodies:
        try:
            policies.append(NotificationPolicy.model_validate(body))
        except ValidationError as error:
            first = error.errors(include_url=False, include_input=False)[0]
            errors[fields.name(body)] = f"{'.'.join(map(str, first['loc']))}: {first['msg']}"
    return sorted(policies, key=lambda policy: policy.metadata.name), errors


def review(policy: NotificationPolicy, problems: Mapping[str, str], now: datetime) -> list[Condition]:
    """Compute a policy's ``Accepted`` and ``Delivering`` conditions."""
    errors = list(find_policy_errors(policy, problems.keys(), now))
    accepted = NotificationReason.INVALID_VALUE if errors else NotificationReason.ACCEPTED
    accepted_message = "; ".join(errors) or f"notifies {', '.join(list_destinations(policy))}"
    failing = [name for name in list_destinations(policy) if problems.get(name)]
    delivery_message = (
        f"delivery to {', '.join(failing)} is failing; see the Incidents' Events" if failing else "no delivery errors"
    )
    conditions, generation = policy.status.conditions, policy.metadata.generation
    arriving = NotificationReason.FAILING if failing else NotificationReason.ARRIVING
    for type_, status, reason, message in (
        (PolicyConditionType.ACCEPTED, not errors, accepted, accepted_message),
        (PolicyConditionType.DELIVERING, not failing, arriving, delivery_message),
    ):
        conditions = set_condition(conditions, type_, status, reason, message, generation=generation, now=now)
    return list(conditions)


def build_invalid_conditions(body: Object, problem: str, now: datetime) -> list[Condition]:
    """Return the conditions of a policy that cannot be parsed, such as one written by a newer version."""
    conditions = []
    for stored in fields.items(body, "status", "conditions"):
        with contextlib.suppress(ValidationError):
            conditions.append(Condition.model_validate(stored))
    type_, generation = PolicyConditionType.ACCEPTED, fields.integer(body, "metadata", "generation") or 0
    message = f"the policy is ignored: {problem}"
    return set_condition(
        conditions, type_, False, NotificationReason.NOT_UNDERSTOOD, message, generation=generation, now=now
    )


def find_unknown_destinations(policy: NotificationPolicy, destinations: Collection[str]) -> list[str]:
    """Return the destinations that the policy references but that are not configured."""
    return [name for name in list_destinations(policy) if name not in destinations]


def find_policy_errors(policy: NotificationPolicy, destinations: Collection[str], now: datetime) -> Iterator[str]:
    """Yield the policy's errors that CRD validation cannot detect."""
    spec = policy.spec
    if unknown := find_unknown_destinations(policy, destinations):
        alternatives = f" or use one of: {', '.join(sorted(destinations))}" if destinations else " which is empty"
        advice = f"add it to the chart's notifications.destinations,{alternatives}"
        yield f"unknown destination {', '.join(unknown)}: {advice}"
    for window in spec.quiet_hours:
        if find_zone(window) is None:
            yield f"spec.quietHours: timezone {window.timezone!r} is unknown; use an IANA name such as Europe/Vienna"
    if muted := [severity for severity in Severity if next_delivery_time(spec.quiet_hours, severity, now) is None]:
        yield f"spec.quietHours cover the whole week, so severity {', '.join(muted)} is never notified"
    if any(not parse_duration(step.after) for step in spec.escalation):
        yield "spec.escalation: after is 0; name that destination in spec.notify"
