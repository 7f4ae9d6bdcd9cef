"""Replacement of a proposer that is silent, quarantined or outvoted.

A proposal authorises nothing, so the choice of proposer affects only whether a fix is found.
"""

from incident_commander._core.consensus.envelope import read_unverified
from incident_commander._core.consensus.membership import list_members
from incident_commander._core.consensus.suspicion import detect_catalogue_violation
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander.api.reasons import Reason
from incident_commander.api.role import PROPOSERS, Role
from incident_commander.api.stored_text import format_quarantine


def find_next_proposer(view: View) -> Role | None:
    """Return another proposing role that has a valid key and is not quarantined, if any."""
    eligible = {member.role for member in list_members(view.agents, view.now) if not member.quarantined}
    return next((role for role in PROPOSERS if role in eligible and role != view.incident.status.proposing_role), None)


def replace_proposer(draft: Draft, successor: Role, problem: str) -> None:
    """Request plans from the successor. ``problem`` completes the sentence "the proposer ..."."""
    message = f"the {draft.incident.status.proposing_role} agent {problem}; the {successor} agent proposes instead"
    draft.set(proposer=successor).record(Reason.PROPOSER_REPLACED, message, warning=True)


def quarantine_forger(view: View, draft: Draft) -> str:
    """Quarantine the author of a proposal outside the catalogue. Return the offence, or an empty string."""
    offence = detect_catalogue_violation(view.proposal_envelope, view.catalogue_mismatches, view.agents, view.now)
    if offence is None:
        return ""
    agent = read_unverified(view.proposal_envelope).agent
    draft.quarantines.append((agent, offence))
    draft.record(Reason.AGENT_QUARANTINED, format_quarantine(agent, offence.message), warning=True)
    return offence.message


def replace_failed_proposer(view: View, *, timed_out: bool) -> Transition | None:
    """Replace a quarantined or silent proposer. Return None if it is neither, or if no agent can take over.

    The phase is unchanged, so the successor's plan passes the same checks.
    """
    successor, draft = find_next_proposer(view), Draft(view.incident, view.now)
    if successor is None or _has_tried_all_proposers(view):
        return None
    current = [m for m in list_members(view.agents, view.now) if m.role == view.incident.status.proposing_role]
    if quarantine_forger(view, draft) or (current and all(member.quarantined for member in current)):
        replace_proposer(draft, successor, "is quarantined")
    elif view.proposal is None and timed_out:
        replace_proposer(draft, successor, "sent no valid proposal in time")
    else:
        return None
    seconds = view.settings.planning_seconds
    return draft.set(deadline=view.after(seconds)).build(float(seconds))


def request_second_opinion(view: View) -> Transition | None:
    """Let the standby plan a FixProposal that the first proposer refused, so that one agent cannot block it."""
    status, seconds = view.incident.status, view.settings.planning_seconds
    if status.fix_proposal is None or status.proposer is not None or (successor := find_next_proposer(view)) is None:
        return None
    return Draft(view.incident, view.now).set(proposer=successor, deadline=view.after(seconds)).build(float(seconds))


def _has_tried_all_proposers(view: View) -> bool:
    """Return True if each proposer has had a turn, or two after a failed round or for a proposed fix.

    A failed round can replace an honest proposer. A proposed fix has its own turns, and delays no page.
    """
    status = view.incident.status
    proposed = [entry.at for entry in status.timeline if entry.reason == Reason.FIX_PROPOSED and status.fix_proposal]
    since = proposed[-1] if proposed else status.started_at
    replacements = sum(e.reason == Reason.PROPOSER_REPLACED and e.at >= (since or e.at) for e in status.timeline)
    return replacements + 1 >= len(PROPOSERS) * (2 if status.consensus.history or proposed else 1)
