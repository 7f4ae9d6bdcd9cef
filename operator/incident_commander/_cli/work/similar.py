"""``similar``: find past Incidents that resemble a given one."""

from incident_commander._cli.options import HistoryLocation, Output
from incident_commander._cli.render.similar import SimilarView
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.session import CommandContext
from incident_commander._core.ports import Object, Recalled, Similar
from incident_commander._reporting.history.recorded_memory import search_similar_incidents
from incident_commander.api.incident import Incident
from incident_commander.api.pattern import Pattern
lazy from incident_commander._cli.work.memory import open_store


async def print_similar(ctx: CommandContext, name: str, location: HistoryLocation, output: Output) -> None:
    """Print similar Incidents, the closest first."""
    _, incident = await ctx.incident(name)
    ctx.set_operation(f"find Incidents like {incident.key}")
    result = await search_history(ctx, incident, location)
    if output is not Output.TABLE:
        print_data(
            ctx.out,
            {"similar": [_serialize_match(match) for match in result.similar], "notes": [*result.gaps]},
            output,
        )
        return
    empty_message = styled(
        f"No Incidents similar to {incident.key} in the {'accessible ' if result.gaps else ''}history."
    )
    ctx.out.print(SimilarView(result.similar) if result.similar else empty_message)
    for gap in result.gaps:
        ctx.out.print(styled(f"Note: {gap}.", "dim"))


def _serialize_match(match: Similar) -> Object:
    """Serialise a match, keeping only the fields of ``Pattern``."""
    pattern = match.pattern.model_dump(mode="json", by_alias=True, exclude_none=True, include={*Pattern.model_fields})
    return {**pattern, "share": round(match.share, 2), "common": [*match.common]}


async def search_history(ctx: CommandContext, incident: Incident, location: HistoryLocation) -> Recalled:
    """Search the history and the namespace's unarchived Incidents, which may have no record yet."""
    if location.store is None:
        return await search_similar_incidents(ctx.cluster, incident, ctx.now, location.operator_namespace, None)
    with open_store(location.store) as store:
        return await search_similar_incidents(ctx.cluster, incident, ctx.now, location.operator_namespace, store)
