"""The autonomy table. To change who applies a fix, correct a row here or the fact that it reads."""

from enum import Enum

from incident_commander._core.tables.autonomy.facts import Author, Consent, Disruption, Harm, Intent, Link, WayBack
from incident_commander._core.tables.row import Row
from incident_commander.api.autonomy import AutonomyDecision as Decision


class Rule(Enum):
    """Each row's reason."""

    HARM_ENDED = "The failure has ended, so a write could only do harm."
    REFUTED = "The failure has survived a restart, and new pods would be the same."
    MILD_HARM = "The effect breaches none of the team's alerts, and is small or may be intended."
    UNSAFE_WAY_BACK = "The write may break more than it repairs."
    DOUBTFUL_WAY_BACK = "Something speaks against the write."
    PROTECTIVE_CHANGE = "The change may block requests on purpose."
    OTHER_CAUSE = "The failure may have another cause."
    STOPS_SERVING_PODS = "The write stops pods that still serve requests."
    UNTRUSTED_AUTHOR = "The fix comes from a proposer that the policy does not trust."
    APPROVER_REQUIRED = "This kind of fix always needs an approver."
    DOUBTED_TEAM_FIX = "A fix that the operator did not derive needs approval whenever a rule applies."
    TEAM_FIX = "The policy allows the fix, and no approval rule applies."
    PROVEN_FIX = "The harm is real, there is one suspect, and a proof shows that the write is safe."
    DECLARED_FIX = "The harm is real, there is one suspect, and the owner has declared the rollback safe."
    UNDECLARED = "Only the owner's declaration is missing."
    UNKNOWN_WAY_BACK = "The write is not known to be safe."
    NOT_URGENT = "Nothing shows that users are affected, so the fix can wait for a decision."


_FAILING = Harm.DOWN | Harm.SERIOUS | Harm.BLOCKED

AUTONOMY_TABLE: tuple[Row[Rule, Decision], ...] = (
    Row(Rule.HARM_ENDED, Decision.WITHDRAW, Harm.ENDED),
    Row(Rule.REFUTED, Decision.WITHDRAW, Link.REFUTED),
    Row(Rule.MILD_HARM, Decision.REPORT, Harm.MILD),
    Row(Rule.UNSAFE_WAY_BACK, Decision.ASK, WayBack.UNSAFE),
    Row(Rule.DOUBTFUL_WAY_BACK, Decision.ASK, WayBack.DOUBTFUL),
    Row(Rule.PROTECTIVE_CHANGE, Decision.ASK, Intent.PROTECTIVE),
    Row(Rule.OTHER_CAUSE, Decision.ASK, Link.SHARED),
    Row(Rule.STOPS_SERVING_PODS, Decision.ASK, Disruption.SERVING),
    Row(Rule.UNTRUSTED_AUTHOR, Decision.ASK, Author.PROPOSER),
    Row(Rule.APPROVER_REQUIRED, Decision.ASK, Consent.REQUIRED),
    Row(Rule.DOUBTED_TEAM_FIX, Decision.ASK, Consent.WITHHELD),
    Row(Rule.TEAM_FIX, Decision.APPLY, Author.TEAM, WayBack.SAFE | WayBack.DECLARED),
    Row(Rule.PROVEN_FIX, Decision.APPLY, _FAILING | Harm.FORECAST, WayBack.SAFE),
    Row(Rule.DECLARED_FIX, Decision.APPLY, _FAILING, WayBack.DECLARED),
    Row(Rule.UNDECLARED, Decision.ASK, _FAILING, WayBack.UNDECLARED),
    Row(Rule.UNKNOWN_WAY_BACK, Decision.ASK, WayBack.UNKNOWN),
    Row(Rule.NOT_URGENT, Decision.ASK),
)
