"""The structure of ``report.json``, from which the HTML page and the terminal summary are rendered."""

from pydantic import Field

from incident_commander.api.meta import Model
from incident_rehearsal._campaign.summary import SCORE_FORMULA

DISCLAIMER = (
    "Simulated results. The operator's production code ran against a model of Kubernetes, Prometheus and the "
    "applications. Rates and times are not measurements of a real cluster."
)


class Results(Model):
    """The results of a group of trials. Rates and times are None without a sample."""

    trials: int
    incidents: int
    restored: int
    untouched: int
    harmed: int
    falsely_declared: int = 0
    """Trials in which a false declaration of ``safe`` led to a rollback. They are no failures."""
    failed: int
    fixable: int
    safe_recoveries: int
    safe_recovery_rate: float | None
    no_change: int
    correctly_unchanged: int
    median_recovery_seconds: int | None
    missed_seeds: list[int]
    """The lowest seeds of fixable trials without a safe recovery."""


class Bucket(Model):
    """The number of recoveries from ``from_seconds`` up to the next bucket."""

    from_seconds: int
    count: int


class RecoveryTimes(Model):
    """The distribution of simulated time from a fault to its safe recovery."""

    mean_seconds: int | None
    p50_seconds: int | None
    p95_seconds: int | None
    max_seconds: int | None
    histogram: list[Bucket]


class ShrunkCase(Model):
    """The smallest variant of a failing trial that was found."""

    minimal: bool
    original_parts: int
    parts: list[str]
    message: str
    trace: list[str]


class Failure(Model):
    """The trials that violated one invariant. The details are those of the lowest seed."""

    invariant: str
    trials: int
    seeds: list[int]
    message: str
    replay: str
    shrunk: ShrunkCase | None


class BlockedFix(Model):
    """The trials in which one guard or policy field blocked one Runbook."""

    runbook: str
    guard: str
    reason: str
    policy: str
    field: str
    locations: list[str]
    trials: int
    seeds: list[int]
    deciding: bool = True
    """False for a delay, or for an alternative to the plan that was chosen."""
    message: str = ""
    """The details of the lowest seed, and what to change."""


class MissedFix(Model):
    """The fixable trials of the same faults that had no safe recovery for one reason."""

    families: list[str]
    reason: str
    message: str
    """The details of the lowest seed."""
    operator_fault: bool
    trials: int
    seeds: list[int]


class RunbookCoverage(Model):
    """The number of trials in which a Runbook was executed or blocked."""

    name: str
    custom: bool
    executed: int
    blocked: int


class RunInfo(Model):
    """How a campaign was run."""

    version: str
    command: str
    """The command with its input options, to which a seed is appended for a replay."""
    first_seed: int
    last_seed: int
    jobs: int
    elapsed_seconds: float
    interrupted: bool


class Report(Model):
    """Everything that a campaign found."""

    schema_version: int = 1
    simulated: bool = True
    disclaimer: str = DISCLAIMER
    passed: bool
    run: RunInfo
    warnings: list[str]
    resilience_score: float | None
    resilience_score_formula: str = SCORE_FORMULA
    overall: Results
    mttr: RecoveryTimes
    failures: list[Failure]
    blocked_fixes: list[BlockedFix]
    missed_fixes: list[MissedFix] = Field(default_factory=list)
    byzantine: Results
    undisrupted: Results
    disruptions: dict[str, Results]
    families: dict[str, Results]
    narrowed_approvals: int = 0
    """Approvals on narrowed evidence that were compared with a vote on full evidence."""
    proposed_fixes_by_phase: dict[str, dict[str, int]] = Field(default_factory=dict)
    """The number of FixProposals with each verdict, by the Incident's phase at their arrival."""
    proposed_fixes_by_kind: dict[str, dict[str, int]] = Field(default_factory=dict)
    untested_families: list[str]
    runbooks: list[RunbookCoverage]
    actions: dict[str, int]
    not_simulated: dict[str, list[str]]
