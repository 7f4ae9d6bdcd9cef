"""The inputs to a decision about one Incident, gathered in advance."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta

from pydantic import BaseModel

from incident_commander._core.ports import Object
from incident_commander._core.tables.page.facts import OutageReading
from incident_commander._core.tables.resume.facts import Readiness
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.collect.release_growth import ReleaseGrowth
from incident_commander._facts.forecasting.runway import Runway
from incident_commander._facts.kube.ownership import Objects
from incident_commander._fixes.planning.policy import get_mode
from incident_commander._fixes.verification.observation import Observation
from incident_commander._processes.coordinator.failure.identity import Symptoms
from incident_commander._processes.coordinator.relations.hold import Hold
from incident_commander.api.agent import Agent
from incident_commander.api.incident import Incident
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.role import Role
from incident_commander.api.statement import MIN_CONFIDENCE, Proposal, Statement


class TargetState(enum.StrEnum):
    """The target's state on the API server. UNKNOWN means that it could not be determined."""

    PRESENT = "Present"
    MISSING = "Missing"
    REPLACED = "Replaced"
    NONE = "None"
    UNKNOWN = "Unknown"


@dataclass(frozen=True, slots=True)
class CoordinatorSettings:
    """The coordinator's limits, including each phase's timeout before escalation."""

    diagnosis_seconds: int = 60
    start_seconds: int = 60
    """A one-time extension for an unresponsive diagnosis agent, which may be starting on another node."""
    planning_seconds: int = 60
    """Generous, because nodes are slow during an outage and a late plan is better than a page."""
    hold_seconds: int = 1800
    """How long a plan may wait for a freeze window, a cooldown or another Incident."""
    execution_seconds: int = 600
    undo_seconds: int = 300
    look_seconds: float = 15.0
    """Interval for checking that a plan awaiting approval is still current."""
    vote_grace_seconds: float = 0.5
    """How long a quorum waits for the votes still missing, so that dissent is on record."""
    unhurried_grace_seconds: float = 5.0
    """The vote grace period when the plan is not executed automatically, or the missing votes could prevent that."""
    min_confidence: int = MIN_CONFIDENCE
    diagnosed_at_once: int = 5
    """Maximum number of concurrent diagnoses."""
    operator_namespace: str = "incident-commander"
    fix_proposals: bool = False
    investigation_seconds: int = 0
    """How long a triggered Incident with a healthy target waits for its investigation; 0 if there is none."""
    investigator_proposes: bool = False
    helm_timeout: timedelta = timedelta(minutes=5)


@dataclass(frozen=True, slots=True)
class View:
    """A snapshot for one decision. ``statements`` are verified and keyed by agent; ``invalid`` lists the rest."""

    now: datetime
    incident: Incident
    settings: CoordinatorSettings
    agents: tuple[Agent, ...] = ()
    statements: Mapping[str, Statement] = field(default_factory=dict)
    vote_envelopes: Mapping[str, str] = field(default_factory=dict)
    earlier_votes: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    cited_objects: Mapping[str, Object] = field(default_factory=dict)
    """The live objects that votes cite, by reference."""
    catalogue_mismatches: tuple[str, ...] = ()
    """How the proposal differs from what the catalogue yields from unchanged objects."""
    proposal_envelope: str = ""
    invalid: tuple[tuple[str, str, str], ...] = ()
    """(agent, reason, message)."""
    policy: RemediationPolicy | None = None
    target: TargetState = TargetState.UNKNOWN
    stale: str = ""
    """How the plan's objects or symptom changed before its execution; empty if they did not."""
    observation: Observation | None = None
    runway: Runway | None = None
    """The coordinator's own forecast for a predicted Incident."""
    release_growth: ReleaseGrowth | None = None
    """Its comparison with the previous release, while the result is still needed."""
    superseded_by: str = ""
    """The Incident that an early-warning alert opened for the resource of this scanner prediction."""
    is_final_check: bool = False
    """True if the observation is the final check before an escalation."""
    waits_seconds: float = 0.0
    """The requeue delay while the Incident is queued for diagnosis, otherwise 0."""
    hold: Hold | None = None
    """The effect of other Incidents on the next step; read only before a step that they could change."""
    undo_seen: bool | None = None
    """Whether the target shows the pre-image again; None when it could not be read."""
    undo_waits: str = ""
    """Why the restored pod template is not rolling out; empty if it is."""
    target_object: Object | None = None
    symptoms: Symptoms | None = None
    """The target's present failure; read only while the Incident could hide a new one."""
    has_symptom_runbook: bool = False
    """True if a Runbook without causes names one of the alerts; read only once a proposal is overdue."""
    partial_reverts: str = ""
    """The fields that remain changed after a partial revert; read only when the Incident is about to finish."""
    has_read_reverts: bool = False
    predecessors: tuple[Incident, ...] | None = None
    """The target's other Incidents in which a revert has failed; read only when the diagnosis begins."""
    reverted_edits: tuple[ObjectChange, ...] | None = None
    """The recorded edits that a proposed fix reverted; read only for its verdict."""
    has_reused_samples: bool = False
    """True if series were completed with the samples of earlier polls."""
    target_pods: Objects | None = None
    """The target's revisions and pods; read only for the baseline of its failure."""
    has_failure_ended: bool | None = None
    """True if the firing alerts only linger; read only before a request or an escalation."""
    is_namespace_deleted: bool | None = None
    """True if the Incident's namespace is terminating; read only for a step that needs a user."""
    has_fresh_harm: bool = False
    """True if ``severe_harm`` was measured for this decision."""
    outage: OutageReading | None = None
    """Read only once the page deadline has passed."""
    severe_harm: str = ""
    """The harm that makes the Incident Critical."""
    readiness: Readiness = Readiness.UNREAD
    """Read only while the Incident waits for a component of the operator."""
    running_helm_release: str = ""
    """The release for which a Helm command may be waiting; read only before a plan."""
    overtaken_by: str = ""
    """The scanner's Incident for a limit that the container of this prediction reaches earlier."""

    @property
    def mode(self) -> Mode:
        """The mode of the effective policy."""
        return get_mode(self.policy)

    def get_statement[B: BaseModel](self, role: Role, type_: type[B]) -> B | None:
        """Return the body of the latest verified statement with this role and type, or None."""
        latest = self._find_latest(role, type_)
        return latest.body if latest is not None and isinstance(latest.body, type_) else None

    def get_statement_time[B: BaseModel](self, role: Role, type_: type[B]) -> datetime | None:
        """Return the issue time of the latest verified statement with this role and type, or None."""
        latest = self._find_latest(role, type_)
        return latest.issued_at if latest is not None else None

    def _find_latest[B: BaseModel](self, role: Role, type_: type[B]) -> Statement | None:
        matching = (s for s in self.statements.values() if s.role == role.value and isinstance(s.body, type_))
        return max(matching, key=lambda s: s.issued_at, default=None)

    @property
    def proposal(self) -> Proposal | None:
        """The current proposer's proposal for the current planning serial."""
        proposal = self.get_statement(self.incident.status.proposing_role, Proposal)
        serial = self.incident.status.planning_serial
        return proposal if proposal is not None and proposal.serial == serial else None

    @property
    def overdue(self) -> bool:
        """Whether the deadline of the current phase has passed."""
        deadline = self.incident.status.deadline
        return deadline is not None and self.now >= deadline

    def until_deadline(self, at_most: float = 60.0) -> float:
        """Return the seconds until the deadline, clamped between 0.1 and ``at_most``."""
        deadline = self.incident.status.deadline
        if deadline is None:
            return at_most
        return max(0.1, min(at_most, (deadline - self.now).total_seconds()))

    def after(self, seconds: float) -> datetime:
        """Return the time ``seconds`` after ``now``."""
        return self.now + timedelta(seconds=seconds)
