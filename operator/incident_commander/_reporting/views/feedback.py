"""The rating of a diagnosis, and what a user can do about a wrong one."""

from incident_commander._facts.rules.draft import draft_rule
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander._reporting.history.current import get_current_feedback
from incident_commander._reporting.views.base import View
from incident_commander.api.feedback import Feedback, FeedbackVerdict, FollowUp
from incident_commander.api.incident import Incident


class FeedbackView(View):
    """The current diagnosis and its rating."""

    diagnosed: str
    """The cause to rate. Empty if there is no diagnosis."""
    can_rate: bool
    feedback: Feedback | None
    follow_up: FollowUp | None
    draft_rule: str = ""
    """For a wrong diagnosis: a DiagnosisRule to review and apply, as YAML."""
    bundle_command: str = ""
    """For a wrong diagnosis: the command that captures a redacted bundle."""


def build_feedback_view(incident: Incident, *, can_rate: bool = True) -> FeedbackView:
    """Build the redacted view."""
    status, meta = incident.status, incident.metadata
    feedback, follow_up = (redact_for_audience(get_current_feedback(incident), incident), status.follow_up)
    view = FeedbackView(diagnosed=status.cause, can_rate=can_rate, feedback=feedback, follow_up=follow_up)
    if feedback is None or feedback.verdict is FeedbackVerdict.RIGHT:
        return view
    # A rule applies only to its own namespace.
    cited = [c for hypothesis in status.hypotheses for c in hypothesis.evidence]
    local = redact_for_audience([c for c in cited if c.source.namespace == meta.namespace], incident)
    rule = draft_rule(meta.namespace or "", local, feedback.real_cause)
    command = f"kubectl incident bundle {meta.name} -n {meta.namespace}"
    return view.model_copy(update={"draft_rule": rule, "bundle_command": command})
