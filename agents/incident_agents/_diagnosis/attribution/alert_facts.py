"""Compare a change with a failure that neither a series nor a pod dates."""

from collections.abc import Iterator, Sequence

from incident_agents._diagnosis.attribution.change_sets import iter_sibling_links
from incident_agents._diagnosis.attribution.effects import is_new_client, is_stop
from incident_agents._diagnosis.attribution.failures import Undated
from incident_agents._diagnosis.attribution.links import iter_links, list_data_peers
from incident_agents._diagnosis.attribution.suspect import Observation
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.onset import MAX_ALERT_DELAY
from incident_agents._diagnosis.symptoms.alerts import is_status_or_scrape_alert
from incident_agents._diagnosis.symptoms.explained_alerts import find_unexplained_alerts
from incident_agents._diagnosis.workload import RECENT_ROLLOUT
from incident_commander._core.tables.attribution.facts import Alternative, Harm, Link, Reach, Timing
from incident_commander._facts.changes.edits import ChangeKind
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.kube.ownership import selects_template
from incident_commander._facts.metrics.symptoms.signals import PLATFORM_METRIC
from incident_commander._facts.promql.alert_expression import list_selectors
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.dependents import build_stub
from incident_commander.api.forwarding import FORWARDED_IN_GROUP, find_group_copy
from incident_commander.api.incident import Alert


def observe_alert(case: Case, failure: Undated, change: Change, findings: Sequence[Finding]) -> Iterator[Observation]:
    """Yield the facts of a change in the hour before the alert."""
    began = min((alert.starts_at for alert in failure.alerts), default=case.symptom_at or case.now)
    if not began - RECENT_ROLLOUT <= change.at <= began:
        return
    is_recent = change.effective and began - change.at <= MAX_ALERT_DELAY
    yield (Timing.UNDATED if is_recent else Timing.OUTLIVED if change.kind is ChangeKind.DNS else Timing.DORMANT), ""
    if failure.workload is None and _removes_target(case, change):
        yield Link.SYMPTOM, "the alert is about what was deleted"
    if find_group_copy(failure.alerts) and is_stop(change.main_edit) and change.workloads & failure.path:
        yield Link.SYMPTOM, "a caller in another namespace has lost its backend"
    yield from iter_links(case, change, failure.path, findings)
    if change.workloads & failure.path and not is_new_client(case, change.main_edit):
        yield Link.PATH, ""
    if failure.alerts and list_data_peers(case, change, failure.path):
        note = "only the timing and the data that they share link them"
        yield from ((Link.NEIGHBOUR, note), (Harm.INDIRECT, ""), (Alternative.NONE, ""))
    yield from iter_sibling_links(case, change, failure.path) if failure.alerts else ()
    if change.main_edit.is_shared:
        yield Reach.MISFITS, "only one workload is known to fail"
    workload = failure.workload
    if workload and workload.ref in change.workloads and len(workload.ready) < len(workload.active_pods):
        yield Harm.NONE, "its new pods are still starting"
    is_open = any(_needs_explanation(case, alert, change) for alert in failure.alerts)
    yield (Harm.INDIRECT if is_open else Harm.NONE), ""
    for finding in findings:
        is_effect = finding.affected & change.workloads - failure.path
        strength = Alternative.EFFECT if is_effect else Alternative.LIKELY
        yield strength, f"another finding ({finding.cause.label}) would also explain the failure"


def _needs_explanation(case: Case, alert: Alert, change: Change) -> bool:
    """Return True for an application's alert whose series has no baseline from before the change.

    A caller's alert from the namespace group counts as one: the state of this namespace's pods cannot explain it.
    """
    selectors = list_selectors(alert)
    is_platform = selectors and all(PLATFORM_METRIC.match(selector.metric or "") for selector in selectors)
    is_explained = is_platform or is_status_or_scrape_alert(alert) or alert not in find_unexplained_alerts(case)
    if is_explained and FORWARDED_IN_GROUP not in alert.annotations:
        return False
    measured = (symptom for symptom in case.evidence.symptoms if symptom.fingerprint == alert.fingerprint)
    return all(symptom.points[0][0] > change.at.timestamp() for symptom in measured)


def _removes_target(case: Case, change: Change) -> bool:
    """Return True if the change deleted the Incident's target, or the workload behind it."""
    deleted = (e.recorded.before for e in change.edits if e.verb == "deleted" and e.is_current and e.recorded)
    stubs = map(build_stub, filter(None, deleted))
    return any(reference(stub) in case.target_refs or selects_template(case.target or {}, stub) for stub in stubs)
