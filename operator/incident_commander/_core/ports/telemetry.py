"""The operator's own metrics."""

from collections.abc import Sequence


class Telemetry:
    """Hooks for the operator's own metrics. They never fail or affect decisions, and this base class does nothing.

    String arguments are low-cardinality values such as phases, roles and reasons, never object names.
    """

    def incident_opened(self, severity: str) -> None:
        """Count an opened Incident."""

    def incident_ended(self, outcome: str, severity: str, cause: str, seconds: float) -> None:
        """Record a finished Incident, with its duration and most likely cause."""

    def recovered(self, outcome: str, seconds: float) -> None:
        """Record the time from the first alert to verified recovery."""

    def felt(self, severity: str, minutes: float, cost: float, currency: str) -> None:
        """Record a finished Incident's impact. ``currency`` is empty if the cost is unknown."""

    def phase_changed(self, from_phase: str, to_phase: str, seconds: float | None) -> None:
        """Record a transition and the time spent in ``from_phase``, which is None if unknown."""

    def diagnosed(self, causes: Sequence[str], gaps: int) -> None:
        """Record a diagnosis: its causes, most likely first, and the number of evidence gaps."""

    def statement_made(self, role: str, type_: str) -> None:
        """Count a statement published by an agent."""

    def statement_refused(self, role: str, reason: str) -> None:
        """Count an invalid statement or vote."""

    def vote_cast(self, role: str, decision: str, reason: str) -> None:
        """Count a vote."""

    def dissented(self, role: str, decision: str) -> None:
        """Count a vote that differs from the round's result. ``Silent`` means no vote before the deadline."""

    def round_decided(self, decision: str, seconds: float) -> None:
        """Record a voting round's result and duration."""

    def agent_quarantined(self, role: str, offence: str) -> None:
        """Count an agent being quarantined."""

    def approval_requested(self) -> None:
        """Count an approval request."""

    def approval_ended(self, decision: str, seconds: float) -> None:
        """Record an approval's wait time and result: Approved, Rejected, Expired or Overtaken."""

    def guard_refused(self, guard: str, reason: str, effect: str) -> None:
        """Count a guard denial. ``effect`` is Refused (permanent) or Waiting."""

    def step_finished(self, action: str, outcome: str) -> None:
        """Count the outcome of applying or undoing a step."""

    def verified(self, result: str) -> None:
        """Count a verification result."""

    def notified(self, result: str) -> None:
        """Count a notification result: Sent, Failed or Dropped."""

    def delivered(self, destination: str, seconds: float) -> None:
        """Record a notification's delivery latency."""

    def undelivered(self, destination: str) -> None:
        """Count a failed delivery."""

    def model_asked(self, task: str, model: str, result: str, seconds: float | None) -> None:
        """Record a language model request. ``seconds`` is None if there was no response."""

    def model_paid(self, task: str, model: str, dollars: float) -> None:
        """Record the cost of a language model request."""

    def model_read(self, task: str, model: str, read: int, wrote: int, *, saved: float) -> None:
        """Record input and output tokens, and the US dollars saved compared with the most expensive model."""

    def model_capped(self, scope: str, period: str) -> None:
        """Count a Cluster or Namespace spending cap being reached, once per period."""

    def models_unusable(self) -> None:
        """Record that language models are disabled by invalid configuration."""

    def claims_dropped(self, task: str, model: str, number: int) -> None:
        """Count language model claims dropped for lack of evidence."""

    def audited(self, sink: str, result: str, events: int) -> None:
        """Count audit events by sink and result: Taken, Failed (will be retried) or Lost."""

    def undone(self, result: str) -> None:
        """Count an undo result: Undone or Failed."""


class NullTelemetry(Telemetry):
    """A no-op ``Telemetry`` for simulations, tests and the CLI."""
