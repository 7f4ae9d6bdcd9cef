"""Find the Incidents that belong to one outage, although each has a fix or an escalation of its own."""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from datetime import datetime

from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.intake.cascade import Needs, needs_of
from incident_commander._facts.intake.correlate import AFTERMATH, MAX_ALERT_SPREAD
from incident_commander._facts.text.reachability import find_reachable
from incident_commander._facts.workloads.dependencies import Relation
from incident_commander._fixes.guards.past_attempts import may_have_written
from incident_commander._fixes.planning.change_steps import CHANGE_SET, SUSPECTED_CHANGE, decode_failing
from incident_commander._fixes.planning.failed_reverts import is_refuted
from incident_commander._processes.coordinator.relations.failure import (
    find_lasting_recovery,
    find_outage_end,
    get_onset,
)
from incident_commander._processes.coordinator.relations.roots import NamespaceTopology
from incident_commander._processes.coordinator.relations.topology import Topologies
from incident_commander._reporting.history.attention import find_page_entry
from incident_commander.api import kinds
from incident_commander.api.forwarding import FORWARDED_FROM, FORWARDED_TO
from incident_commander.api.incident import Incident
from incident_commander.api.names import NOT_ARCHIVED
from incident_commander.errors import NotFound

_MIN_CONFIDENCE, _MIN_LEAD_CONFIDENCE = 50, 30


class Outages:
    """Reads an Incident's namespace, and the Incidents that it has exchanged alerts with."""

    def __init__(self, cluster: Cluster, clock: Clock) -> None:
        self._cluster = cluster
        self._clock = clock
        self._topologies = Topologies(cluster, clock)

    async def list_others(self, incident: Incident) -> list[Incident]:
        """Return the other Incidents of this one's outage. Raises ``ClusterError``."""
        namespace, now = incident.metadata.namespace or "", self._clock.now()
        pages = iter_pages(self._cluster, kinds.INCIDENT, NOT_ARCHIVED, namespace)
        objects = [obj async for page in pages for obj in page]
        for key in sorted(_list_forwarding_links(incident)):
            other_namespace, _, name = key.partition("/")
            with suppress(NotFound):
                objects += [await self._cluster.get(kinds.INCIDENT, other_namespace, name)] if name else []
        others = []
        for obj in objects:
            with suppress(ValidationError):
                others.append(Incident.model_validate(obj))
        others = [other for other in others if other.key != incident.key and _overlaps(incident, other, now)]
        topology = await self._topologies.get(namespace) if others else None
        return [other for other in others if topology and _are_tied(incident, other, topology)]


def _overlaps(incident: Incident, other: Incident, now: datetime) -> bool:
    """Return True if the Incident's failure began during the other's, allowing for the delay of an alert."""
    failure, entry = incident.status.failure, find_page_entry(other)
    began = (failure and failure.outage_changed_at) or get_onset(incident)
    if began is None or entry is None or incident.spec.is_forecast_only or other.spec.is_forecast_only:
        return False
    ended = find_lasting_recovery(other, now) or find_outage_end(other)
    return began - entry.at <= MAX_ALERT_SPREAD and began - (ended or began) <= AFTERMATH


def _are_tied(incident: Incident, other: Incident, topology: NamespaceTopology) -> bool:
    """Return True if more than their time and namespace links two Incidents."""
    if incident.metadata.namespace != other.metadata.namespace:
        return incident.key in _list_forwarding_links(other)
    own, theirs = (str(each.spec.target_ref or each.key) for each in (incident, other))
    if own == theirs:
        # The failure has outlasted a fix or overwritten it. Without one, the successor is about a new release.
        return any(map(may_have_written, other.status.execution.attempts))
    needs = needs_of([link for link in topology.links if link.relation is not Relation.RUNS_ON])
    application = topology.applications.get(own)
    return (
        theirs in _list_involved(incident, needs)
        or own in _list_involved(other, needs)
        or (application is not None and application == topology.applications.get(theirs))
        or not _list_subjects(incident).isdisjoint(_list_subjects(other))
    )


def _list_involved(incident: Incident, needs: Needs) -> set[str]:
    """Return the objects that the target or the likely cause depends on, and those of any plausible hypothesis.

    The diagnosis also knows the calls that only a ConfigMap or a log shows, such as a proxy's.
    """
    hypotheses = [h for h in incident.status.hypotheses if h.confidence > _MIN_LEAD_CONFIDENCE and not is_refuted(h)]
    roots = {str(incident.spec.target_ref or incident.key)}
    for top in (h for h in hypotheses[:1] if h.confidence >= _MIN_CONFIDENCE):
        controller = top.facts.get("controller", "").replace("/", f"/{incident.metadata.namespace}/", 1)
        roots |= {str(top.object), controller, *decode_failing(top)}
    needed = (find_reachable(root, lambda ref: [link.cause for link in needs.get(ref, ())]) for root in roots)
    return roots.union(*needed, (str(h.object) for h in hypotheses if h.object))


def _list_subjects(incident: Incident) -> set[str]:
    """Return the Incident and its target, the Incident that it has waited for, its suspects and what it would write."""
    status = incident.status
    likely = [h for h in status.hypotheses[:1] if h.confidence >= _MIN_CONFIDENCE and not is_refuted(h)]
    steps = status.plan.steps if status.plan else ()
    subjects: Sequence[Iterable[object]] = (
        (incident.key, incident.spec.target_ref, status.cascade and status.cascade.incident),
        (h.object for h in likely),
        (h.facts.get(name) for h in likely for name in (SUSPECTED_CHANGE, CHANGE_SET)),
        (step.target for step in steps),
    )
    return {str(subject) for group in subjects for subject in group if subject}


def _list_forwarding_links(incident: Incident) -> set[str]:
    """Return the Incidents of other namespaces that this one's alerts were copied to or from."""
    keys = {alert.annotations.get(FORWARDED_FROM, "") for alert in incident.spec.alerts}
    return {*keys, incident.metadata.annotations.get(FORWARDED_TO, "")} - {""}
