"""A proposed fix as its approver sees it. The reason and the new values are untrusted text. Pure."""

from collections.abc import Iterable, Mapping

from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.text.phrases import to_printable
from incident_commander._fixes.actions.differences import list_line_changes
from incident_commander._fixes.actions.patch.effects import is_low_risk, list_effects
from incident_commander._reporting.formatting.plans import Marked, build_hunk, build_step_diff
from incident_commander.api.meta import Model
from incident_commander.api.plan import ActionName, Plan, Step, Verb

_RESTORING_ACTIONS = {ActionName.REVERT_CHANGE, ActionName.ROLLBACK_ROLLOUT}


class ProposedFixView(Model):
    """The origin of a plan that comes from a FixProposal."""

    name: str
    author: str
    reason: str
    """The author's unchecked claim."""
    warning: str
    """What verification can miss, and whether the diff hides a new value. Commands are in backticks."""


def build_fix_view(plan: Plan, live: Mapping[str, object] | None = None) -> ProposedFixView | None:
    """Describe the plan's FixProposal, or return None if it comes from a Runbook."""
    if (fix := plan.fix_proposal) is None:
        return None
    warning = (
        "Some new values are redacted in this diff. Read the submitted steps before you approve: "
        f"`kubectl get fixproposal {fix.name} -n {plan.object.namespace} -o yaml`"
    )
    diffs = (build_whole_diff(step, live=(live or {}).get(str(step.target))) for step in plan.steps)
    warnings = (describe_blind_spot(plan), warning if any(map(hides_new_values, diffs)) else "")
    return ProposedFixView(
        name=fix.name,
        author=to_printable(fix.author),
        reason=to_printable(" ".join(redact(fix.reason).split())),
        warning=" ".join(filter(None, warnings)),
    )


def find_author(plan: Plan) -> str:
    """Name the source of a change that no diagnosis supports, or return an empty string for any other plan."""
    if fix := build_fix_view(plan):
        return fix.author
    is_risky = plan.is_standing_fix and any(step.operations and not is_low_risk(step) for step in plan.steps)
    return f"Runbook {plan.runbook}" if is_risky else ""


def describe_blind_spot(plan: Plan) -> str:
    """Warn that new settings can fake a recovery. Return an empty string for a restart, resize or revert."""
    if not any(list_effects(step) & {ActionName.PATCH_OBJECT, ActionName.SET_ENV} for step in plan.steps):
        return ""
    return (
        "Check that the change does not bypass a backend, for example with a fixed 200 response. "
        "Verification can miss that if the backend has no request metrics or is outside the namespace."
    )


def build_whole_diff(step: Step, *, is_shared: bool = False, live: object = None) -> list[list[Marked]]:
    """Return every change of a step as printable text.

    The values that the author wrote are not masked like other configuration, unless the diff ``is_shared`` with a
    third party. Recognisable credentials are always redacted. Other values are shown if the reader may get ``live``.
    """
    if step.verb is Verb.PATCH or step.action is ActionName.GITOPS_PROPOSAL:
        restores = step.restores_revision or bool(_RESTORING_ACTIONS & {step.action, step.parameters.get("action")})
        changes = list_line_changes(step.operations, step.pre_image, masks_new_values=is_shared or restores, live=live)
        hunks = [build_hunk(change) for change in changes]
    else:
        hunks = build_step_diff(step)
    return [[(mark, to_printable(text, len(text))) for mark, text in hunk] for hunk in redact(hunks)]


def hides_new_values(hunks: Iterable[list[Marked]]) -> bool:
    """Return True if anything but an old value is redacted."""
    return any(mark != "-" and "[REDACT" in text for hunk in hunks for mark, text in hunk)
