"""Report the checks that found nothing, and whether they had enough evidence to rule a cause out."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from incident_agents._diagnosis.analysers import ALL
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.engine import Workup
from incident_agents._diagnosis.finding import Needs
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import list_metric_changes
from incident_agents._diagnosis.symptoms.coverage import describe_missing_logs
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._fixes.planning.failed_reverts import CHANGE_CAUSES
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

METRICS_PREFIX = "metrics of "
_TARGET_ONLY_ANALYSERS = frozenset({"gone"})


@dataclass(frozen=True, slots=True)
class Examined:
    """An analyser that produced no finding.

    ``evidence_counts`` counts the objects (by ``Kind.resource``), ``metrics`` series and ``logs`` lines that it read.
    ``missing`` lists required evidence that was unavailable or partial. ``topic`` names the problem for users.
    """

    analyser: str
    topic: str
    question: str
    evidence_counts: Mapping[str, int]
    missing: tuple[str, ...]

    @property
    def is_conclusive(self) -> bool:
        """Whether the analyser had all the evidence that it needs."""
        return not self.missing


def list_empty_checks(workup: Workup) -> list[Examined]:
    """Return the analysers that found nothing.

    An analyser is not reported as ruled out if another found the same topic or cause, or if a suspected change or
    logged connection errors are consistent with its cause.
    """
    case, by_analyser = workup.case, workup.by_analyser
    causes = {finding.cause for findings in by_analyser.values() for finding in findings} | _find_connection_causes(
        case
    )
    if any(hypothesis.cause is Cause.HARMFUL_CHANGE for hypothesis in workup.diagnosis.hypotheses):
        causes |= set(CHANGE_CAUSES)
    topics = {ALL[analyser].QUESTION.topic for analyser, findings in by_analyser.items() if findings}
    checks = [
        _describe_check(analyser, case)
        for analyser, findings in by_analyser.items()
        if not findings and (case.evidence.target is not None or analyser not in _TARGET_ONLY_ANALYSERS)
    ]
    return [
        check
        for check in checks
        if not check.is_conclusive
        or (check.topic not in topics and causes.isdisjoint(ALL[check.analyser].QUESTION.causes))
    ]


def filter_inconclusive(examined: Sequence[Examined], cause: Cause | None) -> list[Examined]:
    """Return the checks that lacked evidence and could explain the cause found, or all such checks if none was."""
    return [
        check
        for check in examined
        if not check.is_conclusive
        and (cause is None or any(cause in c.record.explains.split() for c in ALL[check.analyser].QUESTION.causes))
    ]


def _find_connection_causes(case: Case) -> set[Cause]:
    """Return the causes that are consistent with the ongoing connection errors."""
    errors = [complaint for group in case.connection_errors.values() for complaint in group]
    causes = {Cause.DEPENDENCY_DOWN, Cause.DEPENDENCY_ADDRESS_WRONG} if errors else set()
    return causes | ({Cause.DNS_RESOLUTION_FAILURE} if any(c.is_dns_failure for c in errors) else set())


def _describe_check(analyser: str, case: Case) -> Examined:
    """Report how much of the evidence that an analyser needs was read, and which of it is missing or partial."""
    question, evidence = ALL[analyser].QUESTION, case.evidence
    needs = question.needs
    needed = (kinds.POD, *((kinds.EVENT,) if needs.events else ()), *needs.kinds)
    looked_at = {kind.resource: len(evidence.list_objects(kind)) for kind in needed if evidence.was_collected(kind)}
    missing = [kind.resource for kind in needed if not evidence.was_collected(kind)]
    missing += [
        f"all {kind.resource}" for kind in needed if evidence.was_collected(kind) and kind.resource in evidence.partial
    ]
    if needs.measures or needs.queries:
        looked_at["metrics"] = _count_series(case, needs)
        unmeasured = (
            _find_missing_measures(case, needs) if looked_at["metrics"] and needs.all_measures else needs.measures
        )
        if not looked_at["metrics"] or (needs.all_measures and unmeasured):
            missing.append(_describe_missing_metrics(evidence, replace(needs, measures=unmeasured)))
    if needs.logs:
        looked_at["logs"] = case.memoize("searched", lambda: sum(case.listen(log).searched for log in evidence.logs))
        missing += ["logs"] if not evidence.logs else describe_missing_logs(case)
    counts = {name: amount for name, amount in looked_at.items() if amount or name not in ("metrics", "logs")}
    return Examined(analyser, question.topic, _get_description(analyser), counts, tuple(missing))


def _count_series(case: Case, needs: Needs) -> int:
    measured = [case.evidence.metrics[name].series for name in needs.queries if name in case.evidence.metrics]
    moved = [m for m in list_metric_changes(case) if m.measure in needs.measures and not m.alerted]
    return sum(map(len, measured)) + len(moved)


def _find_missing_measures(case: Case, needs: Needs) -> tuple[Measure, ...]:
    measured = {m.measure for m in list_metric_changes(case) if not m.alerted}
    return tuple(measure for measure in needs.measures if measure not in measured)


def _describe_missing_metrics(evidence: Evidence, needs: Needs) -> str:
    """Describe the missing metrics: ``metrics`` if there are none at all, otherwise the missing type."""
    if not evidence.series and not any(m.series for m in evidence.metrics.values()):
        return "metrics"
    return METRICS_PREFIX + (
        " or ".join(_MEASURE_LABELS.get(m.value, m.value.lower()) for m in needs.measures) or "volumes"
    )


_MEASURE_LABELS = {"CPU": "CPU", "Loss": "packet loss", "ReplicationLag": "replication lag", "Backlog": "queues"}


def _get_description(analyser: str) -> str:
    documentation = ALL[analyser].__doc__ or analyser
    return documentation.strip().split("\n", 1)[0].rstrip(".")
