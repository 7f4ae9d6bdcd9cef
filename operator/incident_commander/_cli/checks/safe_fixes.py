"""Check that the installation has what ``spec.safeFixes`` needs."""

from collections.abc import Iterator, Sequence
from itertools import chain

from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, ok, warn
from incident_commander._cli.checks.inputs import find_env_value
from incident_commander._fixes.planning.policy import allows_safe_fixes, parse_stored_policy
from incident_commander.api import kinds
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.settings import PREFIX

_CHECK = "Safe fixes"


def check_safe_fixes(facts: Facts) -> Iterator[Finding]:
    """State what ``spec.safeFixes`` does, and warn about the parts that cannot work. Silent if no policy enables it."""
    stored = facts.list_objects(kinds.REMEDIATION_POLICY)
    policies = [] if isinstance(stored, Unread) else list(filter(allows_safe_fixes, map(parse_stored_policy, stored)))
    automatic = [policy for policy in policies if policy.spec.mode is Mode.AUTO]
    if automatic:
        message = (
            f"enabled by {_join_names(automatic)}: a serious failure is fixed without approval if the cause fits and "
            "the way back is safe, or after an unanswered page if only timing points to the cause"
        )
        yield ok(_CHECK, message)
    if asking := [policy for policy in policies if policy.spec.mode is not Mode.AUTO]:
        yield ok(_CHECK, f"enabled by {_join_names(asking)}, but only mode Auto applies a fix without approval")
    yield from chain(_check_journal(facts, policies), _check_wait(facts, automatic))


def _check_journal(facts: Facts, policies: Sequence[RemediationPolicy]) -> Iterator[Finding]:
    if policies and find_env_value(facts.list_objects(kinds.DEPLOYMENT), f"{PREFIX}CHANGES") == "false":
        problem = (
            "the change journal is off, so earlier configuration and deleted hook Jobs are unknown, and most reverts "
            f"under {_join_names(policies)} still need approval"
        )
        yield warn(_CHECK, problem, "set the chart value changes.enabled")


def _check_wait(facts: Facts, policies: Sequence[RemediationPolicy]) -> Iterator[Finding]:
    """Warn if an unanswered request can never be applied."""
    if policies and facts.notifications is None and not (isinstance(facts.destinations, Unread) or facts.destinations):
        problem = (
            "no destination is configured, so automatic fixes are not announced, and the wait after a page never "
            f"begins under {_join_names(policies)}"
        )
        yield warn(_CHECK, problem, "add a destination (docs/notifications.md)")
    if late := [p for p in policies if p.spec.safe_fixes.wait_seconds >= p.spec.approval.expires_after_seconds]:
        advice = "set spec.safeFixes.waitSeconds below spec.approval.expiresAfterSeconds, unless that is intended"
        yield warn(_CHECK, f"a request expires before its wait ends under {_join_names(late)}", advice)


def _join_names(policies: Sequence[RemediationPolicy]) -> str:
    return ", ".join(policy.metadata.name for policy in policies)
