"""The hold table: what a link to another Incident does to an Incident's next step."""

import enum

from incident_commander._core.tables.hold.facts import Breadth, Fix, Kind, Peer, Scope, Stage, Step
from incident_commander._core.tables.row import Row


class Decision(enum.Enum):
    """The action that replaces the Incident's next step."""

    PROCEED = "Proceed"
    CREDIT = "Name the fix"
    SHARE_FIX = "Share the fix"
    AWAIT_WRITE = "Wait for the write"
    SHARE_APPROVAL = "Share the approval"
    WAIT = "Wait for the root"
    GROUP = "Join the group"
    REPORT = "Page for the group"
    OFFER = "Offer the fix"
    AWAIT_PEERS = "Wait for peers"
    MENTION = "Mention"

    @property
    def is_covered(self) -> bool:
        """Whether the Incident waits while another one fixes the failure or pages for it."""
        return self in (Decision.SHARE_FIX, Decision.WAIT, Decision.GROUP)


class Rule(enum.Enum):
    """A row's name and its reason."""

    FIXED_BY_OTHER = "The target recovered after the other Incident's fix, so that fix gets the credit."
    SHARED_FIX = "One fix repairs both workloads, so this one gets time to recover."
    WRITE_STARTING = "The same write is about to be made, and then becomes a shared fix."
    ROOT = "The other Incident deals with the cause, and this one is its effect."
    SHARED_REQUEST = "This audience has been paged for the same fix."
    SHARED_APPROVAL = "One fix needs only one approval, but that request has not paged this audience."
    CHANCE = "This many unrelated workloads are usually failing, so they say nothing about the cause."
    FEW_PEERS = "A fix that takes no change back is stopped only by two workloads that fail alike."
    SHARED_OUTAGE_COVERED = "The common cause is being fixed, or this audience has been paged for it."
    WIDE_OUTAGE_COVERED = "A wide outage pages each audience once, unless a workload has a change to revert."
    SHARED_OUTAGE = "A fix to this workload cannot repair what the others share."
    WIDE_OUTAGE = "There is nothing to offer, so the page says that many workloads fail."
    COINCIDENCE = "The cause may be shared, so a user decides, and the offer states the coincidence."
    PEERS_UNSEEN = "A workload that fails too would turn this automatic fix into an offer."
    RELATED = "The other Incident may explain this page, but the link is too weak to suppress it."
    UNRELATED = "The link changes nothing."


_ACTING = Step.WRITE | Step.OFFER | Step.PAGE
_SHARED = Kind.DEPENDENCY | Kind.SHARED_ERROR
_SAME_WRITE = (Kind.SAME_WRITE, Scope.NAMESPACE)
_HANDLING = Peer.FIXING | Peer.COVERING
_UNHANDLED = ~Stage.HANDLED

# fmt: off
HOLD_TABLE: tuple[Row[Rule, Decision], ...] = (
    Row(Rule.FIXED_BY_OTHER, Decision.CREDIT, *_SAME_WRITE, Peer.FIXED, Step.CLOSE, _UNHANDLED),
    Row(Rule.SHARED_FIX, Decision.SHARE_FIX, *_SAME_WRITE, Peer.FIXING, _ACTING | Step.ASK, _UNHANDLED),
    Row(Rule.WRITE_STARTING, Decision.AWAIT_WRITE, *_SAME_WRITE, Peer.STARTING, Step.ASK),
    Row(Rule.ROOT, Decision.WAIT,
        Kind.DEPENDENCY | Kind.SAME_SUSPECT | Kind.SAME_DEPLOYMENT, Scope.NAMESPACE, _HANDLING, _ACTING, Stage.NEW),
    Row(Rule.SHARED_REQUEST, Decision.WAIT, *_SAME_WRITE, Peer.COVERING, Step.OFFER | Step.ASK | Step.PAGE, _UNHANDLED),
    Row(Rule.SHARED_APPROVAL, Decision.SHARE_APPROVAL, *_SAME_WRITE, Peer.ASKING, Step.ASK),
    Row(Rule.CHANCE, Decision.PROCEED, Kind.TIMING, Scope.CLUSTER, Breadth.USUAL),
    Row(Rule.FEW_PEERS, Decision.PROCEED, Kind.SHARED_ERROR | Kind.TIMING, Fix.OTHER, Breadth.ISOLATED | Breadth.PAIR),
    Row(Rule.SHARED_OUTAGE_COVERED, Decision.GROUP, _SHARED, Scope.CLUSTER, _HANDLING, _ACTING, _UNHANDLED),
    Row(Rule.WIDE_OUTAGE_COVERED, Decision.GROUP,
        Kind.TIMING, Scope.CLUSTER, Peer.COVERING, _ACTING, ~Fix.REVERT, _UNHANDLED, Breadth.WIDE),
    Row(Rule.SHARED_OUTAGE, Decision.REPORT, _SHARED, Scope.CLUSTER, _ACTING, _UNHANDLED),
    Row(Rule.WIDE_OUTAGE, Decision.REPORT, Kind.TIMING, Scope.CLUSTER, Step.PAGE, _UNHANDLED, Breadth.WIDE),
    Row(Rule.COINCIDENCE, Decision.OFFER,
        _SHARED | Kind.TIMING, Scope.CLUSTER, Step.WRITE | Step.OFFER, ~Breadth.ISOLATED),
    Row(Rule.PEERS_UNSEEN, Decision.AWAIT_PEERS, Kind.UNKNOWN, Step.WRITE),
    Row(Rule.RELATED, Decision.MENTION, Kind.SAME_WRITE | Kind.TIMING, Scope.NAMESPACE, Step.PAGE | Step.FOLLOW_UP),
    Row(Rule.UNRELATED, Decision.PROCEED),
)
# fmt: on
