"""Render the demo incident that proposed fixes handle."""

from collections.abc import Iterator

from incident_commander._cli.render.demo import Mood, Section
from incident_commander._cli.render.text import styled
from incident_commander._fixes.actions.differences import list_changes
from incident_commander._reporting.formatting.plans import describe_changes
from incident_commander.api.effect import ServiceMeasure
from incident_commander.api.fix_proposal import FixVerdict
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.kinds import INCIDENT
from incident_rehearsal._demo.proposer import list_proposals
from incident_rehearsal._simulator.world import World


def iter_proposal_sections(world: World) -> Iterator[Section]:
    """Yield the escalation, each proposed fix with its measured result, and the verdict."""
    for incident in map(Incident.model_validate, world.api.store.scan(INCIDENT)):
        status = incident.status
        yield Section("Alert", f"{status.alert} in {status.target}")
        if any(entry.phase is Phase.ESCALATED for entry in status.timeline):
            yield Section("Rules", "no fix was found: escalated to on-call", tone=Mood.BAD)
        proposals = (p for p in list_proposals(world) if p.spec.incident == incident.metadata.name)
        for number, proposal in enumerate(proposals, 1):
            spec, result = proposal.spec, proposal.status
            steps = (s for a in status.execution.attempts if a.plan_digest == result.plan_digest for s in a.steps)
            changes = describe_changes([change for s in steps for change in list_changes(s.operations, s.pre_image)])
            yield Section(
                f"Proposal {number}", f"{spec.author}: {changes}", styled(f'Unchecked claim: "{spec.reason}"')
            )
            ratios = f"{_format_error_ratio(result.before)} → {_format_error_ratio(result.after)}"
            mood = Mood.GOOD if result.verdict is FixVerdict.REMEDIATED else Mood.BAD
            yield Section("Result", f"{result.verdict}: error ratio {ratios}", tone=mood)
        mood = Mood.GOOD if status.phase is Phase.RESOLVED else Mood.BAD
        note = "The proposer and the approver are scripted. The operator votes, writes, measures and undoes."
        yield Section("Verdict", f"{status.phase}: {status.outcome}", styled(note, "italic"), mood)


def _format_error_ratio(measure: ServiceMeasure | None) -> str:
    return f"{measure.target.requests[0].error_ratio:.0%}" if measure and measure.target.requests else "not measured"
