"""approve and reject: what a person decides is written to ``spec``, under the person's own name."""

from __future__ import annotations

import enum

from rich.text import Text

from incident_agents.preflight import RulebookReader
from incident_commander.actions.fields import stands
from incident_commander.api import kinds
from incident_commander.api.incident import Approval, Incident, Phase
from incident_commander.api.meta import Model
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.plan import Plan
from incident_commander.cli.render.incident import cause_rows, table_of
from incident_commander.cli.render.text import clock, moment, styled
from incident_commander.cli.work.session import TO_VERIFY, Desk
from incident_commander.consensus.certificate import flaw_of
from incident_commander.consensus.digest import plan_digest
from incident_commander.errors import Forbidden, NotFound
from incident_commander.guards.claim import held_by
from incident_commander.history.words.plans import plan_rows, votes_in_words

FIELD_MANAGER = "kubectl-incident"


class Verdict(enum.StrEnum):
    """As ``spec.approval.decision`` has it."""

    APPROVE = "Approve"
    REJECT = "Reject"


async def decide(
    desk: Desk,
    name: str,
    verdict: Verdict,
    operator_namespace: str = OPERATOR_NAMESPACE,
    *,
    digest: str | None,
    reason: str,
    yes: bool,
) -> None:
    """Approve or reject the plan that waits, after showing it. Only what was shown is approved."""
    _, incident = await desk.incident(name)
    desk.trying(f"{verdict.lower()} the plan of Incident {incident.key}")
    plan = _waiting_plan(desk, incident)
    check_digest(desk, plan.digest, digest)
    waits = ""
    if plan_digest(plan) != plan.digest:
        raise desk.no(
            f"the plan calls itself {plan.digest}, but its content has the digest {plan_digest(plan)}: "
            "somebody changed it after the vote",
            f"do not approve it; see `{desk.program} verify {name} {desk.flag()}`",
        )
    if verdict is Verdict.APPROVE:
        await _check_targets(desk, incident, plan)
    votes = ("Votes", votes_in_words(incident.status.consensus))
    desk.out.print(table_of([*cause_rows(incident.status.hypotheses), *plan_rows(plan), votes]))
    if verdict is Verdict.APPROVE:
        await _check_certificate(desk, incident, plan)
        waits = await _check_guards(desk, incident, plan, operator_namespace)
    desk.trying(f"{verdict.lower()} the plan of Incident {incident.key}")
    desk.confirm(f"{verdict} this plan for {incident.key}?", yes=yes)
    approver = await desk.username()
    approval = Approval(plan_digest=plan.digest, decision=verdict, approver=approver, reason=reason)
    await write_decision(desk, incident, "approval", approval)
    then = waits or "The executor asks every guard once more, and then carries it out."
    then = then if verdict is Verdict.APPROVE else "Nothing will be changed by it."
    desk.out.print(styled(f"Recorded: {verdict} by {approver}. {then}"))


def _waiting_plan(desk: Desk, incident: Incident) -> Plan:
    status = incident.status
    if (claim := incident.spec.claim) is not None and status.phase.before_acting:
        back = f"`{desk.program} claim {incident.metadata.name} {desk.flag()} --release`"
        raise desk.no(held_by(claim), f"{back} hands it back; a plan is asked for then, to be decided about")
    if status.phase is not Phase.AWAITING_APPROVAL or status.plan is None:
        told = "shows how it ended" if status.phase.terminal else "says what it waits for"
        extra = "; in mode Observe plans are only recommended" if status.mode == "Observe" else ""
        raise desk.no(
            f"it is in phase {status.phase}, not {Phase.AWAITING_APPROVAL}{extra}",
            f"`{desk.program} show {incident.metadata.name} {desk.flag()}` {told}",
        )
    expires = status.approval.expires_at if status.approval is not None else None
    if expires is not None and desk.now() >= expires:
        raise desk.no(
            f"the time to decide ran out at {moment(expires)}; nothing will be done",
            "mend it by hand, or wait for the alert to fire again",
        )
    if incident.spec.approval is not None and incident.spec.approval.plan_digest == status.plan.digest:
        decided = incident.spec.approval
        raise desk.no(f"{decided.approver} decided already: {decided.decision}", "nothing is left to decide")
    return status.plan


def check_digest(desk: Desk, actual: str, wanted: str | None) -> None:
    """What somebody pinned must be what they decide about."""
    if wanted is not None and wanted not in (actual, actual.removeprefix("sha256:")):
        raise desk.no(f"the plan's digest is {actual}, not {wanted}", "read the plan again; it is not the one you mean")


async def _check_targets(desk: Desk, incident: Incident, plan: Plan) -> None:
    """What is gone or differs cannot be changed. A target that may not be read is left to the executor."""
    tried = desk.tried
    show = f"`{desk.program} show {incident.metadata.name} {desk.flag()}`"
    for step in plan.steps:
        ref, kind = step.target, kinds.kind_of(step.target.api_version, step.target.kind)
        if kind is None:
            continue
        desk.trying(f"read {ref}, which the plan changes")
        gone = ""
        try:
            stored = await desk.cluster.get(kind, ref.namespace if kind.namespaced else None, ref.name)
        except Forbidden:
            continue
        except NotFound:
            gone = "was deleted meanwhile"
        else:
            if ref.uid and stored.get("metadata", {}).get("uid") != ref.uid:
                gone = "was replaced by another object of that name"
        desk.trying(tried)
        if gone:
            raise desk.no(
                f"{ref} {gone}; there is nothing that the plan could change",
                f"nothing has to be decided: the Incident ends soon. {show} says how",
            )
        # What the plan does not depend on may change.
        if changed := next((f for f in step.pre_image if not stands(stored, f)), None):
            raise desk.no(
                f"{ref} changed since the plan was made: {changed.path} was {changed.value or 'absent'}; the plan does"
                " not fit any more, and would be refused",
                f"a new plan is asked for within seconds: look at it with {show}, and approve that",
            )


async def _check_guards(desk: Desk, incident: Incident, plan: Plan, operator_namespace: str) -> str:
    """What the executor would refuse is told at once, and what it will wait for. What may not be read is left to it."""
    desk.trying("ask the guards that the executor will ask")
    reader = RulebookReader(desk.cluster, operator_namespace)
    try:
        book = await reader.read(incident, [step.target for step in plan.steps], desk.now())
    except Forbidden:
        return ""
    if any(str(step.target) not in book.situations for step in plan.steps):
        return ""  # the target exists, but the approver may not read all of its related objects
    if (refused := book.certain(plan)) is not None:
        desk.trying(f"approve the plan of {incident.key}")
        raise desk.no(
            f"it would be refused by guard {refused.guard}: {refused.message}",
            "see to that first; nothing was recorded, and the plan still waits",
        )
    held = book.passing(plan)
    return f"It is carried out when this is over: {held.message}" if held is not None else ""


async def _check_certificate(desk: Desk, incident: Incident, plan: Plan) -> None:
    """Nobody should approve what no quorum stands behind. Without the right to read Agents it is said, not hidden."""
    certificate = incident.status.consensus.certificate
    check = f"see `{desk.program} verify {incident.metadata.name} {desk.flag()}`"
    if certificate is None:
        raise desk.no("no certificate stands behind this plan", check)
    try:
        agents = await desk.agents()
    except Forbidden:
        desk.out.print(
            Text(f"Not verified: you may not read the Agents; the executor verifies it all the same. {TO_VERIFY}.")
        )
        return
    if flaw := flaw_of(certificate, incident, plan, agents, desk.now()):
        raise desk.no(f"its certificate proves nothing: {flaw}", check)
    desk.out.print(Text(f"Verified: their signatures hold, until {clock(certificate.expires_at)}.", style="green"))


async def write_decision(desk: Desk, incident: Incident, field: str, value: Model | None) -> None:
    """Set a field of ``spec`` that people write, or remove it."""
    desk.trying(f"write spec.{field} of Incident {incident.key}")
    # The uid keeps it from an Incident of the same name that came meanwhile.
    body = {"metadata": {"uid": incident.metadata.uid}, "spec": {field: value.to_json() if value is not None else None}}
    await desk.merge(kinds.INCIDENT, incident.metadata.namespace, incident.metadata.name, body, FIELD_MANAGER)
