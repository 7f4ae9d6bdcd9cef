"""Check notification destinations and routing, without sending messages."""

from collections.abc import Iterator, Mapping, Sequence
from datetime import timedelta
from fnmatch import fnmatchcase

from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, fail, ok, skipped, warn
from incident_commander._cli.checks.inputs import find_env_value
from incident_commander._core.ports import Cluster
from incident_commander._facts.kube import fields
from incident_commander._fixes.planning.policy import parse_stored_policy
from incident_commander._processes.notifier.policies import build_default_policy, find_policy_errors, parse_policies
from incident_commander._processes.notifier.preview import build_example, preview, replay_last_event
from incident_commander._processes.notifier.schedule import Rules
from incident_commander._processes.runtime.destinations import CONFIG_MAP, FILE, parse_destinations
from incident_commander.api import kinds
from incident_commander.api.notification_policy import NotificationEvent
from incident_commander.api.policy import Mode
from incident_commander.api.statement import Severity
from incident_commander.settings import PREFIX, Settings

DESTINATION_ADVICE = "set the chart value notifications.destinations (docs/notifications.md)"
_ENV_PREFIX = "INCIDENT_COMMANDER_NOTIFY_"


async def read_destination_names(cluster: Cluster, namespace: str) -> list[str]:
    """Return the names of the configured destinations. Raises ``ClusterError`` or ``ConfigurationError``."""
    deployments = await cluster.list(kinds.DEPLOYMENT, namespace)
    if not find_env_value(deployments, f"{_ENV_PREFIX}DESTINATIONS_FILE"):
        return []
    stored = await cluster.get(kinds.CONFIG_MAP, namespace, CONFIG_MAP)
    return list(parse_destinations(fields.text(stored, "data", FILE)))


async def read_link_templates(cluster: Cluster, namespace: str) -> Mapping[str, str]:
    """Return the link templates for notifications. Raises ``ClusterError`` or ``ConfigurationError``."""
    deployments = await cluster.list(kinds.DEPLOYMENT, namespace)
    names = (f"{_ENV_PREFIX}LINKS", f"{PREFIX}CONSOLE_URL")
    return Settings.from_environment({name: find_env_value(deployments, name) or "" for name in names}).notify_links


def check_notifications(facts: Facts) -> Iterator[Finding]:
    """Check the configuration of the notification destinations."""
    names = facts.destinations
    if isinstance(names, Unread):
        yield skipped("Notifications", names.message, f"request `get` permission on configmaps in {facts.namespace}")
    elif names:
        yield ok("Notifications", f"destinations: {', '.join(names)}")
    else:
        yield ok("Notifications", "no destination is configured, so approval requests are not sent")


def check_routing(facts: Facts) -> Iterator[Finding]:
    """Check that the NotificationPolicies are valid and route Critical Incidents in every namespace."""
    bodies, names = facts.list_objects(kinds.NOTIFICATION_POLICY), facts.destinations
    if isinstance(bodies, Unread) or isinstance(names, Unread) or not bodies:
        return
    advice = "preview the routing with `incident-commander notify --dry-run` (docs/notifications.md)"
    policies, invalid = parse_policies(bodies)
    for name in invalid:
        yield fail("Notifications", f"NotificationPolicy {name} is invalid and is ignored", advice)
    for policy in policies:
        for problem in find_policy_errors(policy, names, facts.now):
            yield warn("Notifications", f"NotificationPolicy {policy.metadata.name}: {problem}", advice)
    rules, namespaces = Rules(tuple(policies), build_default_policy(names)), facts.list_objects(kinds.NAMESPACE)
    known = () if isinstance(namespaces, Unread) else map(fields.name, namespaces)
    hour = timedelta(hours=1)
    unrouted = [name for name in known if not _is_routed(rules, facts, NotificationEvent.ESCALATED, name, hour)]
    if names and unrouted:
        problem = f"no destination is notified within an hour of a Critical Incident in {_abridge(unrouted)}"
        yield warn("Notifications", problem, advice)


def check_approval_requests(facts: Facts) -> Iterator[Finding]:
    """Warn if a RemediationPolicy's requests for approval would expire unseen. Mode Auto sends some too."""
    stored, names = facts.list_objects(kinds.REMEDIATION_POLICY), facts.destinations
    if isinstance(stored, Unread) or isinstance(names, Unread):
        return
    asking = [policy for policy in map(parse_stored_policy, stored) if policy.spec.mode is not Mode.OBSERVE]
    if asking and not names:
        shown = _abridge([policy.metadata.name for policy in asking])
        problem = f"requests for approval under {shown} reach no destination, because none is configured"
        yield warn("Notifications", problem, DESTINATION_ADVICE)
    bodies, namespaces = facts.list_objects(kinds.NOTIFICATION_POLICY), facts.list_objects(kinds.NAMESPACE)
    if not names or not bodies or isinstance(bodies, Unread) or isinstance(namespaces, Unread):
        return
    rules = Rules(tuple(parse_policies(bodies)[0]), build_default_policy(names))
    for policy in asking:
        globs = policy.spec.match.namespaces or ["*"]
        covered = (name for name in map(fields.name, namespaces) if any(fnmatchcase(name, glob) for glob in globs))
        expiry, event = (
            timedelta(seconds=policy.spec.approval.expires_after_seconds),
            NotificationEvent.APPROVAL_REQUIRED,
        )
        if unrouted := [name for name in covered if not _is_routed(rules, facts, event, name, expiry)]:
            problem = (
                f"requests for approval under {policy.metadata.name} reach no destination in {_abridge(unrouted)} "
                "before they expire"
            )
            advice = f"send the event {event} in spec.notify of a NotificationPolicy (docs/notifications.md)"
            yield warn("Notifications", problem, advice)


def _abridge(names: Sequence[str]) -> str:
    return ", ".join(names[:5]) + (" …" if len(names) > 5 else "")


def _is_routed(rules: Rules, facts: Facts, event: NotificationEvent, namespace: str, within: timedelta) -> bool:
    """Return True if the event of a Critical Incident in the namespace reaches a destination in time."""
    names = () if isinstance(facts.destinations, Unread) else facts.destinations
    incident = build_example(event, Severity.CRITICAL, namespace, facts.now)
    fresh = replay_last_event(incident, names, facts.now)
    until = facts.now + within
    return fresh is not None and any(any(preview(rules, fresh, name, facts.now, until)) for name in names)
