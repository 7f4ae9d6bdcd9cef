"""Round membership, fault tolerance and quorum size.

With n members, f = floor((n-1)/3) of them may be Byzantine. A decision needs q = ceil((n+f+1)/2) equal
votes: two sets of q members then share at least 2q-n >= f+1 of them, so at least one honest agent, and
an honest agent votes once a round (Castro and Liskov, "Practical Byzantine Fault Tolerance", 1999).
"""

from collections.abc import Sequence
from datetime import datetime

from incident_commander._core.consensus.envelope import CLOCK_SKEW, is_key_valid
from incident_commander.api.agent import Agent
from incident_commander.api.incident import Member
from incident_commander.errors import TooFewAgents

MIN_MEMBERS = 4
"""The smallest n that tolerates one Byzantine member."""


def list_members(agents: Sequence[Agent], now: datetime) -> list[Member]:
    """Return the agents with a valid key at ``now``, sorted by name. Membership is fixed when a round opens.

    Quarantined agents remain members: quarantine discards their votes but never lowers the quorum.
    """
    members = []
    for agent in sorted(agents, key=lambda a: a.metadata.name):
        keys = [key.key_id for key in agent.spec.public_keys if is_key_valid(key, now)]
        if keys:
            members.append(
                Member(
                    agent=agent.metadata.name,
                    role=agent.spec.role,
                    key_ids=keys,
                    quarantined=is_quarantined(agent, now),
                )
            )
    return members


def is_quarantined(agent: Agent, at: datetime) -> bool:
    """Return True if the agent is quarantined at the given time."""
    quarantine = agent.status.quarantine
    return quarantine is not None and quarantine.since <= at + CLOCK_SKEW


def tolerated_faults(n: int) -> int:
    """Return the number of Byzantine members that a group of ``n`` tolerates."""
    return (n - 1) // 3


def quorum(n: int, minimum: int | None = None) -> int:
    """Return the number of matching votes needed for a decision. A policy's ``minimum`` can only raise it.

    A minimum above ``n`` is honoured, so nothing can be certified. Raises TooFewAgents below four members.
    """
    if n < MIN_MEMBERS:
        raise TooFewAgents(n, MIN_MEMBERS)
    default = -((n + tolerated_faults(n) + 1) // -2)
    return max(default, minimum or 0)
