"""The attribution table. To change which change is suspected, correct a row here or the fact that it reads."""

from enum import Enum
from functools import cache

from incident_commander._core.tables.attribution.facts import (
    Alternative,
    ChangeFacts,
    Content,
    Harm,
    Link,
    Reach,
    Revert,
    Timing,
)
from incident_commander._core.tables.row import Row, find_row


class Decision(Enum):
    """How a change is treated."""

    IGNORE = "ignore"
    LIST = "list"
    """It is shown with its command, but not as the cause."""
    NAME = "name"
    """It is the suspected cause, but there is nothing to revert."""
    OFFER = "offer"
    APPLY = "apply"
    """The approval rules and the policy's opt-ins still apply."""

    @property
    def is_suspected(self) -> bool:
        """Whether the change is reported as the cause."""
        return self not in (Decision.IGNORE, Decision.LIST)


class Rule(Enum):
    """Each row's reason."""

    NEEDLESS = "There is nothing for this team to revert."
    WRONG_TIME = "The failure began before the change took effect, or the service is known to work with it."
    REFUTED = "The failure continued without the change, so it is not the sole cause."
    LASTING = "The change may have done damage that its revert did not repair."
    SAME_INPUT = "A rollback would not return to a state that has worked, so the Secret or setting comes first."
    JOB = "A Job that used the same service or volume began with the failure."
    RUNNING_JOB = "Such a Job still runs, but only an approver can judge whether its work may be interrupted."
    NAMED_JOB = "The failure points to a Job that still runs."
    RESTART = "A restart began the failure, and may have loaded an input that the timeline does not show."
    NO_WAY_BACK = "A restart or a Job that only roughly fits gives on-call nothing to revert."
    PROVEN = "The harm began with the change, and the failure itself identifies it."
    MEASURED = "The harm began with the change, nothing else fits, and the way back is the previous state."
    MEASURED_AND_LINKED = "The harm began with the change, nothing else fits, and the failure points to it."
    MEASURED_RESTORE = "The harm began with the change, but timing alone does not justify restoring an earlier state."
    LINKED = "The failure points to the change, but the harm is not proven."
    MISFIT = "The change cannot cause a failure of this kind or breadth."
    EXPLAINED = "The failure has another cause."
    NO_FAILURE = "Nothing is left for the change to explain."
    DORMANT = "Nothing links an old change to the failure."
    LOGGED = "The logs point to the change, but not every voter reads them."
    MINOR = "An addition that fits badly is a coincidence."
    STOPPED = "A workload stopped just before the failure, and its users may find it in ways that no setting shows."
    UNLINKED = "The change came with the failure, but is not known to be on its path."
    UNRELATED = "Neither the timing nor the path links the change to the failure."
    RIVALLED = "Something that the change did not touch explains the failure better."
    AT_ONSET = "The failure began with the change, but another fault at that moment would look the same."
    PRECEDES = "The change precedes the alert, and nothing else explains it."
    DELAYED = "The edit may have needed minutes to show, and nothing else explains the failure."
    HIDDEN = "An earlier fault hid the effect of the change, and the failure has outlasted that fault's revert."
    WEAK = "A healthy period or another explanation weakens the change, but does not clear it."


_UNRIVALLED = Alternative.NONE | Alternative.EFFECT
_SOLE = (Timing.AT_ONSET, Reach.FITS, _UNRIVALLED)
_NEIGHBOUR_AT_ONSET = (Timing.AT_ONSET, ~Link.NONE, ~Reach.MISFITS, ~(Alternative.LIKELY | Alternative.CERTAIN))
POINTS = Link.PROOF | Link.SYMPTOM | Link.LOGGED
"""The links by which the failure itself points to a change."""

ATTRIBUTION_TABLE: tuple[Row[Rule, Decision], ...] = (
    Row(Rule.NEEDLESS, Decision.IGNORE, Revert.NEEDLESS),
    Row(Rule.WRONG_TIME, Decision.IGNORE, Timing.LATER | Timing.OUTLIVED),
    Row(Rule.REFUTED, Decision.LIST, Revert.USELESS),
    Row(Rule.LASTING, Decision.NAME, Revert.TOO_LATE),
    Row(Rule.SAME_INPUT, Decision.LIST, Revert.KEEPS_SUSPECT),
    Row(Rule.JOB, Decision.NAME, Content.JOB, *_NEIGHBOUR_AT_ONSET),
    Row(Rule.RUNNING_JOB, Decision.OFFER, Content.RUNNING_JOB, *_NEIGHBOUR_AT_ONSET),
    Row(Rule.NAMED_JOB, Decision.OFFER, Content.RUNNING_JOB, POINTS, ~Reach.MISFITS, ~Alternative.CERTAIN),
    Row(
        Rule.RESTART,
        Decision.NAME,
        Content.RESTART,
        Timing.AT_ONSET,
        POINTS | Link.PATH,
        Reach.FITS,
        Alternative.NONE,
        Harm.REQUESTS,
    ),
    Row(Rule.NO_WAY_BACK, Decision.IGNORE, Content.JOB | Content.RUNNING_JOB | Content.RESTART),
    Row(Rule.PROVEN, Decision.APPLY, *_SOLE, Link.PROOF, Harm.REQUESTS | Harm.PODS),
    Row(Rule.MEASURED, Decision.APPLY, *_SOLE, Link.SYMPTOM | Link.LOGGED | Link.PATH, Harm.REQUESTS, Revert.DIRECT),
    Row(Rule.MEASURED_AND_LINKED, Decision.APPLY, *_SOLE, Link.SYMPTOM, Harm.REQUESTS, ~Content.ADDITION),
    Row(Rule.MEASURED_RESTORE, Decision.OFFER, *_SOLE, Link.LOGGED | Link.PATH, Harm.REQUESTS, ~Content.ADDITION),
    Row(Rule.LINKED, Decision.OFFER, Link.PROOF | Link.SYMPTOM),
    Row(Rule.MISFIT, Decision.IGNORE, Reach.MISFITS),
    Row(Rule.EXPLAINED, Decision.IGNORE, Alternative.CERTAIN),
    Row(Rule.NO_FAILURE, Decision.IGNORE, Harm.NONE),
    Row(Rule.DORMANT, Decision.IGNORE, Timing.DORMANT),
    Row(Rule.LOGGED, Decision.OFFER, Link.LOGGED),
    Row(Rule.MINOR, Decision.IGNORE, Content.ADDITION, Timing.EARLIER),
    Row(Rule.STOPPED, Decision.OFFER, Content.STOP, Timing.AT_ONSET | Timing.UNDATED, Reach.FITS, _UNRIVALLED),
    Row(Rule.UNLINKED, Decision.LIST, Link.NONE, Timing.AT_ONSET, ~Content.CREATION),
    Row(Rule.UNRELATED, Decision.IGNORE, Link.NONE),
    Row(Rule.RIVALLED, Decision.LIST, Alternative.LIKELY),
    Row(Rule.AT_ONSET, Decision.OFFER, Timing.AT_ONSET, ~Harm.INDIRECT),
    Row(Rule.PRECEDES, Decision.OFFER, Timing.AT_ONSET | Timing.UNDATED, Alternative.NONE),
    Row(Rule.DELAYED, Decision.OFFER, Timing.DELAYED, Alternative.NONE, Content.EDIT | Content.STOP),
    Row(Rule.HIDDEN, Decision.OFFER, Timing.HIDDEN, Link.PATH, ~Harm.INDIRECT),
    Row(Rule.WEAK, Decision.LIST),
)


@cache
def attribute_change(facts: ChangeFacts) -> Row[Rule, Decision]:
    """Return the row that decides how the change is treated."""
    return find_row(ATTRIBUTION_TABLE, facts)


def rank_change(facts: ChangeFacts) -> tuple[bool, ...]:
    """Return a key that is higher for the change that fits a step better."""
    decision = attribute_change(facts).decision
    return (
        decision is Decision.APPLY,
        decision.is_suspected,
        decision is Decision.LIST,
        facts.revert not in Revert.USELESS | Revert.TOO_LATE,
        facts.link in POINTS,
        facts.timing is Timing.AT_ONSET,
        facts.link is Link.PATH,
        facts.content is not Content.ADDITION,
        facts.reach is Reach.FITS,
    )
