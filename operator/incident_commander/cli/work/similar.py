"""``similar``: find past Incidents that resemble a given one."""

from __future__ import annotations

from contextlib import nullcontext, suppress

from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.names import NOT_ARCHIVED
from incident_commander.api.pattern import Pattern
from incident_commander.cli.options import Output
from incident_commander.cli.render.similar import SimilarView
from incident_commander.cli.render.text import styled
from incident_commander.cli.work.failure import CommandError
from incident_commander.cli.work.memory import Place, opened
from incident_commander.cli.work.output import print_data
from incident_commander.cli.work.session import Desk, read_as
from incident_commander.errors import Forbidden
from incident_commander.history.memory import pattern_of, question_of, similar
from incident_commander.history.recorded_memory import RecordedMemory
from incident_commander.ports import IncidentMemory, Object, Recalled, Similar
from incident_commander.ports.cluster import pages


async def similar_to(desk: Desk, name: str, place: Place, output: Output) -> None:
    """Print similar Incidents, the closest first."""
    _, incident = await desk.incident(name)
    desk.trying(f"find Incidents like {incident.key}")
    result = await recalled(desk, incident, place)
    if output is not Output.TABLE:
        print_data(
            desk.out,
            {"similar": [_serialize_match(match) for match in result.similar], "notes": [*result.gaps]},
            output,
        )
        return
    empty_message = styled(
        f"No Incidents similar to {incident.key} in the {'accessible ' if result.gaps else ''}history."
    )
    desk.out.print(SimilarView(result.similar) if result.similar else empty_message)
    for gap in result.gaps:
        desk.out.print(styled(f"Note: {gap}.", "dim"))


def _serialize_match(match: Similar) -> Object:
    """Serialise a match, keeping only the fields of ``Pattern``."""
    pattern = match.pattern.model_dump(mode="json", by_alias=True, exclude_none=True, include={*Pattern.model_fields})
    return {**pattern, "share": round(match.share, 2), "common": [*match.common]}


async def recalled(desk: Desk, incident: Incident, place: Place) -> Recalled:
    """Search the history and the namespace's unarchived Incidents, which may have no record yet."""
    query = question_of(incident)
    if query is None:
        return Recalled([])
    namespace, recent = place.operator_namespace, await _recent(desk, incident.metadata.namespace)
    explanation = incident.status.explanation
    likenesses = (
        {likeness.uid: likeness.percent for likeness in explanation.likenesses} if explanation is not None else {}
    )
    try:
        with opened(place.store) if place.store is not None else nullcontext() as store:
            memory: IncidentMemory = RecordedMemory(desk.cluster, desk.now, namespace, store, recent, likenesses)
            return await memory.similar(query)
    except Forbidden:
        role = f"Role incident-commander-records-reader in namespace {namespace}"
        gap = f"only recent Incidents in this namespace were searched; {role} grants access to a year of history"
        return Recalled(similar(query, recent), [gap])


async def _recent(desk: Desk, namespace: str | None) -> list[Pattern]:
    past: list[Pattern] = []
    async for page in pages(desk.cluster, kinds.INCIDENT, NOT_ARCHIVED, namespace):
        for stored in page:
            with suppress(CommandError):
                incident = read_as(Incident, stored, desk.tried)
                pattern = pattern_of(incident) if incident.status.outcome is not None else None
                past += [pattern] if pattern is not None else []
    return past
