"""Report the GitOps reconcilers that the executor has paused."""

from collections.abc import Iterator, Sequence
from datetime import datetime

from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, unknown, warn
from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.text.phrases import format_age
from incident_commander._fixes.gitops.pause import format_resume_command, read_holds
from incident_commander._fixes.gitops.reconcilers import iter_reconcilers
from incident_commander.api.names import LABEL_PAUSED

_CHECK = "GitOps pauses"


async def list_paused(cluster: Cluster) -> Sequence[Object]:
    """Return the paused reconcilers. Raises ``ClusterError``."""
    return [reconciler async for reconciler in iter_reconcilers(cluster, LABEL_PAUSED) if read_holds(reconciler)]


def describe_pause(reconciler: Object, now: datetime) -> str:
    """State how long a reconciler has been paused, and for which Incidents."""
    holds = read_holds(reconciler)
    reasons = ", ".join(f"{hold.workload.short_ref} (Incident {hold.incident})" for hold in holds)
    return f"{reference(reconciler)} was paused {format_age(now - holds[0].since)} ago for {reasons}"


def check_pauses(facts: Facts) -> Iterator[Finding]:
    """Warn about every pause, including one that an earlier installation left behind."""
    if isinstance(facts.paused, Unread):
        yield unknown(_CHECK, facts.paused.message, "request `list` permission on the GitOps tool's resources")
        return
    for reconciler in facts.paused:
        advice = f"merge or commit the fix; to deploy what git has now, run `{format_resume_command(reconciler)}`"
        yield warn(_CHECK, describe_pause(reconciler, facts.now), advice)
