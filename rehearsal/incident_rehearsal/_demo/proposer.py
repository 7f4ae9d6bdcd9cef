"""An outage that no rule explains, and a scripted stand-in for the person or assistant who proposes fixes for it."""

import json
from collections.abc import Callable

from incident_commander._processes.user_requests.fix_proposals.client import submit_fix
from incident_commander.api.fix_proposal import (
    FIX_PROPOSAL,
    FixProposal,
    FixProposalSpec,
    FixVerdict,
    ProposedStep,
    StepTarget,
)
from incident_commander.api.incident import Phase
from incident_commander.api.kinds import INCIDENT
from incident_rehearsal._demo.applications import Application
from incident_rehearsal._demo.environment import Environment
from incident_rehearsal._simulator.behaviour import Behaviour, Context
from incident_rehearsal._simulator.objects import dig, name_of
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.world import World

_AUTHOR, _WORKLOAD = "scripted-proposer", "quotes"
_SCRIPT = (
    ("RETRIES", "5", "The errors look transient, so more retries should absorb them."),
    ("LIVE_RATES", "false", "Retries did not help, so the rates vendor may be throttling us. Use cached rates."),
)
"""The variable, new value and reason of each proposal."""


def deploy_throttled_client(env: Environment, namespace: str) -> Callable[[], None]:
    """Deploy a service that calls a vendor, and return a function that makes the vendor throttle it."""
    is_throttled = False

    def program(context: Context) -> Behaviour:
        is_failing = is_throttled and context.env["LIVE_RATES"] == "true"
        return Behaviour(error_ratio=0.2 + 0.1 * int(context.env["RETRIES"]) if is_failing else 0.0)

    def throttle() -> None:
        nonlocal is_throttled
        is_throttled = True
        env.world.kubelet.reconsider(service.repository)

    service = Service(
        env.world, namespace, _WORKLOAD, program, ("3.2.0",), 2, env={"RETRIES": "1", "LIVE_RATES": "true"}
    )
    service.deploy()
    Application(env.world, namespace, "edge", Behaviour(requests_per_second={_WORKLOAD: 20}), replicas=1, port=None)
    return throttle


def list_proposals(world: World, namespace: str | None = None) -> list[FixProposal]:
    """Return the stored FixProposals, oldest first."""
    stored = sorted(world.api.store.scan(FIX_PROPOSAL, namespace), key=lambda obj: obj["metadata"]["creationTimestamp"])
    return [FixProposal.model_validate(obj) for obj in stored]


async def propose_next_fix(world: World, namespace: str) -> None:
    """Submit the script's next fix if the Incident is escalated and the earlier fixes were undone or rejected."""
    escalated = [i for i in world.api.store.scan(INCIDENT, namespace) if dig(i, "status", "phase") == Phase.ESCALATED]
    verdicts = [proposal.status.verdict for proposal in list_proposals(world, namespace)]
    if not escalated or len(verdicts) == len(_SCRIPT) or set(verdicts) - {FixVerdict.UNDONE, FixVerdict.REJECTED}:
        return
    variable, value, reason = _SCRIPT[len(verdicts)]
    container = {"name": _WORKLOAD, "env": [{"name": variable, "value": value}]}
    patch = json.dumps({"spec": {"template": {"spec": {"containers": [container]}}}})
    step = ProposedStep(target=StepTarget(kind="Deployment", name=_WORKLOAD), patch=patch)
    spec = FixProposalSpec(author=_AUTHOR, reason=reason, incident=name_of(escalated[0]), steps=[step])
    await submit_fix(world.cluster(_AUTHOR), namespace, spec, clock=world.clock)
