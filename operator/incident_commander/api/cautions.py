"""The evidence against a fix, which every output shows beside the commands for it. Pure."""

from collections.abc import Sequence

from incident_commander.api.approval_reason import strip_setting_marker
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.api.statement import Hypothesis

_CHECK_DATA = "before you go back, check that the previous version works with that data"
_OBJECTIONS = ("EarlierRejection", "VoterDoubt", "OtherWorkload")
"""Rules that concern only consent or authorship in the autonomy table, but that an approver must know of."""


def list_cautions(hypotheses: Sequence[Hypothesis], shown: str = "") -> list[str]:
    """Return the sentences about a migration and about fixes to avoid. Evidence that ``shown`` quotes is omitted."""
    migration, avoided = describe_migration(hypotheses, shown), list_avoided(hypotheses)
    is_advised = any("migrated" in h.facts and h.facts.get("avoid") for h in hypotheses)
    return [*filter(None, [migration, _CHECK_DATA if migration and not is_advised else ""]), *avoided]


def describe_migration(hypotheses: Sequence[Hypothesis], shown: str = "") -> str:
    """Quote a release's migration, or say why one cannot be ruled out. Empty if ``shown`` has that evidence."""
    migrated, doubt = (_find_fact(hypotheses, name) for name in ("migrated", "migrationUnknown"))
    if (migrated or doubt) in shown:
        return ""
    text = f'this release migrated data: "{migrated}"' if migrated else f"this release may have migrated data: {doubt}"
    return text.replace("`", "'")  # A log line must not be displayed as a command.


def list_avoided(hypotheses: Sequence[Hypothesis]) -> list[str]:
    """Return a sentence for each fix that an analyser advises against."""
    return list(dict.fromkeys(f"avoid {avoid}" for h in hypotheses if (avoid := h.facts.get("avoid"))))


def list_plan_warnings(plan: Plan) -> list[str]:
    """Return the evidence that the plan may do harm or not help. Earlier releases stored all reasons as one text."""
    messages = [plan.approval_reason or ""]
    if plan.autonomy is not None:
        messages = [c.message for c in plan.autonomy.concerns if c.warns or c.code in _OBJECTIONS]
    return [strip_setting_marker(message) for message in messages if message]


def goes_back(step: Step) -> bool:
    """Return True if the step, or the change that it proposes in git, returns an object to an earlier state."""
    actions = {step.action, step.parameters.get("action")}
    reverts = {ActionName.ROLLBACK_ROLLOUT, ActionName.REVERT_CHANGE, ActionName.REVERT_AS_APPROVER}
    return step.restores_revision or not actions.isdisjoint(reverts)


def _find_fact(hypotheses: Sequence[Hypothesis], name: str) -> str:
    return next((value for hypothesis in hypotheses if (value := hypothesis.facts.get(name))), "")
