"""What a person can do about an Incident now, or until when they can leave it alone: the line ``Next:`` of ``show``."""

from __future__ import annotations

from datetime import datetime

from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import LABEL_MANAGED
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_commander.cli.render.text import clock
from incident_commander.cli.work.failure import CommandError
from incident_commander.cli.work.session import Desk
from incident_commander.cli.work.targets import TARGETS
from incident_commander.consensus.certificate import flaw_of
from incident_commander.consensus.membership import MIN_MEMBERS, members_of
from incident_commander.errors import ClusterError
from incident_commander.guards.gather import read_policy
from incident_commander.guards.permission import allowing
from incident_commander.guards.undone_by_person import REASON as UNDONE_BY_PERSON
from incident_commander.history.reports.verdicts import standing, taken_back
from incident_commander.history.words.commands import in_a_sentence
from incident_commander.views.blockers import list_blocking_reasons

_MORE = (Mode.OBSERVE, Mode.APPROVE, Mode.AUTO)
"""Each allows more than the one before."""
_AT_WORK = {
    Phase.PENDING: "it waits for its turn",
    Phase.DIAGNOSING: "its cause is looked for",
    Phase.PLANNING: "it waits for a plan that can be carried out now",
    Phase.VOTING: "the agents vote on the plan",
    Phase.EXECUTING: "the plan is being carried out",
    Phase.ROLLING_BACK: "what was changed is being taken back",
}


def advice(incident: Incident, program: str, now: datetime) -> str:
    """One sentence, with the command where there is one. There is always something to say."""
    status, name = incident.status, f"{incident.metadata.name} -n {incident.metadata.namespace}"
    if incident.spec.claim is not None and not status.phase.terminal:
        return f"`{program} claim {name} --release` hands it back to the operator"
    if status.phase is Phase.AWAITING_APPROVAL:
        expires = status.approval.expires_at if status.approval is not None else None
        until = f" until {clock(expires)}; after that nothing is done" if expires is not None else ""
        return f"{_void_decision(incident)}`{program} approve {name}` (or reject){until}"
    undo = f"; `{program} undo {name}` takes the change back" if _can_be_undone(incident) else ""
    if status.phase is Phase.VERIFYING:
        return f"nothing has to be done while it is measured{_until(incident, now)}{undo}{' now' if undo else ''}"
    if status.phase is Phase.PLANNING and any(c.reason == Reason.SHARED_CAUSE_GROUPED for c in status.conditions):
        return "check the shared dependency; this Incident closes when the workload recovers"
    if not status.phase.terminal:
        acts = status.mode != Mode.OBSERVE and status.phase is not Phase.ROLLING_BACK
        stop = f"; `{program} claim {name}` keeps the operator from changing anything" if acts else ""
        return f"nothing has to be done yet: {_AT_WORK[status.phase]}{_until(incident, now)}{stop}"
    if status.phase is Phase.ESCALATED:
        way = _by_hand(incident, program) if status.outcome is Outcome.EXPIRED else _in_the_way(incident, program)
        return f"a person has to look at this{way}{undo}"
    if status.outcome is Outcome.RECOMMENDED:
        return f"nothing was changed{_by_hand(incident, program)}"
    if taken_back(incident) is not None and incident.spec.target_ref is not None:
        allowed = f"`{allowing(incident.spec.target_ref)}` allows changes of it again"
        return f"nothing more is done by itself; {allowed}{_again(incident, program)}"
    if status.outcome in (Outcome.REJECTED, Outcome.ROLLED_BACK, Outcome.INCONCLUSIVE):
        return f"nothing more is done by itself{_again(incident, program)}{undo}"
    return f"nothing has to be done now{undo}"


async def obstacle(desk: Desk, incident: Incident) -> str:
    """Why no decision of a person can lead to anything now; empty when one can, or when Agents may not be read."""
    status = incident.status
    if status.phase is Phase.PENDING or not status.phase.before_acting:
        return ""
    try:
        agents = await desk.agents()
    except (CommandError, ClusterError):
        return ""  # the page is worth more than this line of it
    voters = len(members_of(agents, desk.now()))
    if voters < MIN_MEMBERS:
        return (
            f"nothing can be certified, so nothing will be carried out: {voters} Agents have a valid key, "
            f"{MIN_MEMBERS} are needed; `kubectl get agents` shows what is there"
        )
    if status.phase is not Phase.AWAITING_APPROVAL or status.plan is None:
        return ""
    if status.consensus.certificate is None:
        return "the plan has no certificate, so an approval would lead to nothing"
    if flaw := flaw_of(status.consensus.certificate, incident, status.plan, agents, desk.now()):
        return (
            f"an approval would lead to nothing: the certificate proves nothing any more ({flaw}); "
            "after the time to decide has run out, people are asked"
        )
    return ""


async def allowed_since(desk: Desk, incident: Incident) -> str:
    """What a policy that allows more by now than when the plan was made means for it; empty where none does."""
    status, ref = incident.status, incident.spec.target_ref
    waits = status.phase is Phase.AWAITING_APPROVAL
    if ref is None or not (waits or status.outcome is Outcome.RECOMMENDED) or status.mode not in _MORE:
        return ""
    kind = kinds.kind_of(ref.api_version, ref.kind)
    try:
        target = await desk.cluster.get(kind, ref.namespace, ref.name) if kind is not None else {}
        policy = await read_policy(desk.cluster, incident, target)
    except ClusterError:
        return ""  # the page is worth more than this line of it
    if policy is None or _MORE.index(policy.spec.mode) <= _MORE.index(Mode(status.mode)):
        return ""
    now = f"; policy {policy.metadata.name} is in mode {policy.spec.mode} by now, which counts for new plans"
    return f"{now}: this one still waits for a yes" if waits else f"{now}{_again(incident, desk.program)}"


def _until(incident: Incident, now: datetime) -> str:
    """What takes longer than it should is looked at anew, with no other end yet."""
    deadline = incident.status.deadline
    return f", until {clock(deadline)} at the latest" if deadline is not None and deadline > now else ""


def _by_hand(incident: Incident, program: str) -> str:
    """How the plan that nobody carried out is carried out."""
    plan, name = incident.status.plan, f"{incident.metadata.name} -n {incident.metadata.namespace}"
    if plan is None:
        return _again(incident, program)
    if plan.proposal_only:
        return f": `{program} proposal {name}` prints the change to make in git"
    typed = in_a_sentence(plan)
    return (
        f"; to carry the plan out: {typed}" if typed else f"; `{program} show {name} -o wide` has each field to change"
    )


def _again(incident: Incident, program: str) -> str:
    """By which command it is looked at anew; empty where it cannot be asked for."""
    ref = incident.spec.target_ref
    if ref is None or ref.kind not in {kind.kind for kind, _ in TARGETS}:
        return ""
    return f"; `{program} trigger {_typed(ref)}` asks for a new plan"


def _in_the_way(incident: Incident, program: str) -> str:
    """What kept plans from being carried out and only a person can clear, with the command; empty otherwise."""
    ref, reasons = incident.spec.target_ref, list_blocking_reasons(incident)
    if "NamespaceBreakerTripped" in reasons:
        reset = f"{program} breaker reset -n {incident.metadata.namespace} --reason ..."
        return f"; fixes in this namespace are stopped until its circuit breaker is reset: `{reset}`"
    if "BreakerTripped" in reasons:
        return f"; nothing is carried out until the circuit breaker is closed: `{program} breaker reset --reason ...`"
    if UNDONE_BY_PERSON in reasons and ref is not None:
        return f"; somebody took such a change back: `{allowing(ref)}` lets it be made again"
    if "NotOptedIn" in reasons and ref is not None:
        where = f" -n {ref.namespace}" if ref.namespace else ""
        label = f"kubectl label {ref.kind.lower()} {ref.name}{where} {LABEL_MANAGED}=true"
        return f"; its target is not opted in: `{label}` lets the next plan be carried out"
    return ""


def _void_decision(incident: Incident) -> str:
    """A decision that is stored and counts for nothing, because it is about another plan than the one that waits."""
    said, plan = incident.spec.approval, incident.status.plan
    if said is None or plan is None or said.plan_digest == plan.digest:
        return ""
    return (
        f"the stored {said.decision} by {said.approver} is for {said.plan_digest[:19]}…, not for this plan "
        f"({plan.digest[:19]}…), and counts for nothing; decide anew: "
    )


def _typed(ref: TargetRef) -> str:
    return f"{ref.kind.lower()}/{ref.name}" + (f" -n {ref.namespace}" if ref.namespace else "")


def _can_be_undone(incident: Incident) -> bool:
    """Whether a change stands of which something can be taken back."""
    last = standing(incident)
    return last is not None and any(step.undo_possible for step in last.steps)
