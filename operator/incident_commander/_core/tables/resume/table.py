"""The resumption table. To change when an Incident resumes, correct a row here or a fact in ``decision``."""

from enum import Enum

from incident_commander._core.tables.resume.facts import Alerts, Readiness, Timing, Users, Work
from incident_commander._core.tables.row import Row


class Decision(Enum):
    """The coordinator's next action."""

    ABANDON = "never resume"
    WAIT = "wait"
    READ = "read the Leases"
    DIAGNOSE = "diagnose again"
    VERIFY = "verify again"


class Rule(Enum):
    """Each row's reason."""

    TAKEN_OVER = "A user has taken over."
    RECOVERED = "The problem has ended."
    EXHAUSTED = "The operator's components keep timing out."
    EXPIRED = "The timeout was too long ago."
    SILENCED = "A silence may cover maintenance."
    NO_SYMPTOM = "There is nothing to fix unless an alert fires again."
    REPAIRING = "A user may be repairing it, and the alerts lag behind."
    FAILING = "An alert fires, so the fix cannot be confirmed."
    BACKOFF = "A component that holds its Lease but does not respond gets more time before each retry."
    UNREAD = "Only a component's return can change the result."
    STOPPED = "Fixes are stopped."
    SUPERSEDED = "A later Incident handles the target."
    NOT_READY = "The step would time out again."
    VERIFY = "The fix is still applied, and only its confirmation is missing."
    DIAGNOSE = "The evidence, the plan, the votes and any approval are outdated."


RESUMPTION_TABLE = (
    Row(Rule.TAKEN_OVER, Decision.ABANDON, Users.INVOLVED),
    Row(Rule.RECOVERED, Decision.ABANDON, Alerts.RECOVERED),
    Row(Rule.EXHAUSTED, Decision.ABANDON, Timing.EXHAUSTED),
    Row(Rule.EXPIRED, Decision.ABANDON, Timing.EXPIRED),
    Row(Rule.SILENCED, Decision.WAIT, Alerts.SILENCED),
    Row(Rule.NO_SYMPTOM, Decision.WAIT, Work.FIX, Alerts.RESOLVED),
    Row(Rule.REPAIRING, Decision.WAIT, Work.FIX, Users.REPAIRING),
    Row(Rule.FAILING, Decision.WAIT, Work.VERIFICATION, Alerts.FIRING),
    Row(Rule.BACKOFF, Decision.WAIT, Timing.BACKOFF),
    Row(Rule.UNREAD, Decision.READ, Readiness.UNREAD),
    Row(Rule.STOPPED, Decision.ABANDON, Readiness.STOPPED),
    Row(Rule.SUPERSEDED, Decision.ABANDON, Readiness.SUPERSEDED),
    Row(Rule.NOT_READY, Decision.WAIT, Readiness.UNAVAILABLE | Readiness.QUEUED),
    Row(Rule.VERIFY, Decision.VERIFY, Work.VERIFICATION),
    Row(Rule.DIAGNOSE, Decision.DIAGNOSE),
)
