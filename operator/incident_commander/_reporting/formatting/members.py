"""The members of a voting round and their quarantine state."""

from incident_commander.api.incident import Incident, Member, TimelineEntry
from incident_commander.api.names import ROLES
from incident_commander.api.reasons import Reason
from incident_commander.api.role import Role
from incident_commander.api.stored_text import parse_quarantined_agent


def list_members(incident: Incident) -> list[Member]:
    """Return the round's members in role order, or one agent per role before the first round.

    Membership is fixed when a round opens, so later quarantines are taken from the timeline.
    """
    members = incident.status.consensus.members or [Member(agent=role, role=role, key_ids=[]) for role in ROLES]
    quarantined = {get_quarantined_agent(entry, incident) for entry in incident.status.timeline}
    return [
        member.model_copy(update={"quarantined": member.quarantined or member.agent in quarantined})
        for member in sorted(members, key=lambda member: (*ROLES, member.role).index(member.role))
    ]


def get_quarantined_agent(entry: TimelineEntry, incident: Incident) -> str | None:
    """Return the agent that a timeline entry quarantines, if any.

    The entry starts with the agent's name. Older versions omitted it for the resolution agent's invalid proposals.
    """
    if entry.reason != Reason.AGENT_QUARANTINED:
        return None
    name = parse_quarantined_agent(entry.message)
    is_agent = name in ROLES or any(member.agent == name for member in incident.status.consensus.members)
    return name if is_agent else Role.RESOLUTION.value
