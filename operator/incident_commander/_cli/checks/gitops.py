"""Read and judge the executor's checks of git write-back in one namespace."""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from datetime import datetime, timedelta

from pydantic import ValidationError

from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, fail, ok, skipped, warn
from incident_commander._cli.checks.inputs import find_env_value
from incident_commander._core.ports import Cluster
from incident_commander._facts.collect.gaps import format_names
from incident_commander._facts.kube import fields
from incident_commander._facts.text.phrases import format_age
from incident_commander._fixes.actions.ownership import OwnershipKind, get_ownership
from incident_commander._fixes.gitops import readiness
from incident_commander._fixes.gitops.readiness import AccessState, RepositoryCheck, Result, WorkloadCheck
from incident_commander._fixes.gitops.repositories import parse_repositories
from incident_commander.api import kinds
from incident_commander.errors import ConfigurationError
from incident_commander.settings import PREFIX

_MAX_EVENT_AGE = timedelta(hours=1)
_ACCESS, _RULES, _WORKLOADS = "Repository access", "Push rules", "Git write-back"

WorkloadChecks = Mapping[str, WorkloadCheck | None]
"""The result for each GitOps-managed workload, by ``KIND/NAME``."""


async def read_workload_checks(cluster: Cluster, facts: Facts, namespace: str) -> WorkloadChecks:
    """Return nothing if write-back is not configured for the namespace. Raises ``ClusterError``."""
    is_configured = _is_configured(facts, namespace)
    if is_configured is False:
        return {}
    names = {
        fields.text(workload, "metadata", "uid"): f"{kind.kind}/{fields.name(workload)}"
        for kind in readiness.WORKLOAD_KINDS
        if await cluster.offers(kind)
        for workload in await cluster.list(kind, namespace)
        if get_ownership(workload).kind is OwnershipKind.GITOPS
    }
    checks: dict[str, WorkloadCheck | None] = dict.fromkeys(names.values())
    for event in await cluster.list(kinds.EVENT, namespace, fields=f"reason={readiness.EVENT_REASON}") if names else ():
        name, at = names.get(fields.text(event, "involvedObject", "uid")), fields.moment(event, "lastTimestamp")
        if name and at and (facts.server_time or facts.now) - at < _MAX_EVENT_AGE:
            with suppress(ValidationError):
                text = fields.text(event, "metadata", "annotations", readiness.ANNOTATION)
                checks[name] = WorkloadCheck.model_validate_json(text)
    is_expected = is_configured or isinstance(facts.list_objects(kinds.DEPLOYMENT), Unread)
    return checks if is_expected or any(checks.values()) else {}


def check_write_back(checks: WorkloadChecks | Unread, now: datetime) -> Iterator[Finding]:
    """Report each repository once, and summarise the workloads. Only a rejected token changes the exit code."""
    if isinstance(checks, Unread):
        yield warn(_WORKLOADS, checks.message, "request `list` permission on the namespace's workloads and events")
        return
    repositories = sorted((c.repository for c in checks.values() if c and c.repository), key=lambda r: r.checked_at)
    for repository in {entry.url: entry for entry in repositories}.values():
        yield from _check_access(repository, now)
    yield from dict.fromkeys(
        warn(_RULES, f"{entry.url}: {violation}", "see docs/reference/gitops.md#push-rules")
        for entry in repositories
        for violation in entry.violations
    )
    results = {name: {c.result for c in check.capabilities.values()} for name, check in checks.items() if check}
    if missing := [name for name in checks if name not in results]:
        advice = (
            f"the executor checks every {format_age(readiness.INTERVAL)}; if this persists, check that"
            " gitOps.repositories lists the namespace, and read the executor's log"
        )
        yield warn(_WORKLOADS, f"Inconclusive: no recent result for {format_names(missing, 4)}", advice)
    for result, text in ((Result.INCONCLUSIVE, "Inconclusive"), (Result.NO, "limited")):
        if names := [name for name in results if result in results[name]]:
            yield warn(_WORKLOADS, f"{text} for {format_names(names, 4)}", "see the reason for each workload")
    if results and not missing and all(own <= {Result.YES, Result.NOT_NEEDED} for own in results.values()):
        yield ok(_WORKLOADS, "the dry run passed for every workload")


def _check_access(check: RepositoryCheck, now: datetime) -> Iterator[Finding]:
    subject = f"{check.url} (checked {format_age(now - check.checked_at)} ago)"
    expiry = f"expires on {check.expires_at:%Y-%m-%d}" if check.expires_at else "reports no expiry"
    advice = "update the Secret that the repository's entry in gitOps.repositories names; no restart is needed"
    if check.state is AccessState.UNAVAILABLE:
        yield warn(_ACCESS, f"{subject}: {check.problem}", "check the forge, and networkPolicies.forgesTo")
    elif check.state is AccessState.REJECTED:
        yield fail(_ACCESS, f"{subject}: {check.problem}", advice)
    elif check.state is AccessState.EXPIRING:
        yield warn(_ACCESS, f"{subject}: the token {expiry}", advice)
    else:
        yield ok(_ACCESS, f"{subject}: the token is valid and {expiry}")
    if check.unverified:
        yield skipped(_ACCESS, f"{check.url}: could not verify {'; '.join(check.unverified)}")


def _is_configured(facts: Facts, namespace: str) -> bool | None:
    """Return None if the operator's settings are not visible."""
    deployments = facts.list_objects(kinds.DEPLOYMENT)
    if not facts.installed:
        return False
    if deployments and not isinstance(deployments, Unread):
        with suppress(ConfigurationError):
            repositories = parse_repositories(find_env_value(deployments, f"{PREFIX}GITOPS_REPOSITORIES") or "")
            return any(namespace in entry.namespaces for entry in repositories)
    return None
