"""Known errors in saved or pasted output of kubectl, Helm and controllers."""

import re
from collections.abc import Callable, Iterator
from functools import partial

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms import known_errors
from incident_agents._diagnosis.symptoms.known_errors import KnownErrorMatch
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.matcher import filter_lines_containing
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation

_COMMANDS = ("kubectl", "helm")
_COMMAND_ERRORS = [error for error in known_errors.ALL if error.system in _COMMANDS]
_SAVED_OUTPUT_ERRORS = [
    *_COMMAND_ERRORS,
    *(error for error in known_errors.ALL if error.system == "cluster_makers" and error.unnoticed),
]
"""Errors to match in saved output. Includes node join failures, because such a node has no pods to inspect."""
_KEYWORDS = list(dict.fromkeys(text for error in _SAVED_OUTPUT_ERRORS for text in error.phrases.texts))
_PASTED_ERRORS = [*_COMMAND_ERRORS, *(error for error in known_errors.ALL if error.unnoticed)]
"""Errors to match in pasted output. The set is wider because the user selected the lines."""
_PRESERVED_CAUSES = (Cause.CONTROL_PLANE_DOWN, Cause.DISRUPTION_BLOCKED)
_SERVER_ERROR_PREFIX = "Error from server"
"""The prefix that kubectl puts before an error returned through the API server."""
_OBJECT_REFERENCE = re.compile(
    r'\b(?P<kind>[A-Z]\w+) "(?P<name>[a-z0-9.-]+)" (?:is invalid|in namespace "(?P<place>[a-z0-9-]+)")'
)
"""An object reference in an API server or Helm error."""


def find_command_errors(case: Case) -> Iterator[Finding]:
    """Yield one finding for each known error in saved command output."""
    first_matches: dict[str, tuple[KnownErrorMatch, str, Callable[[str], Citation]]] = {}
    for line, cite in _iter_saved_lines(case):
        if (candidate := _match_known_error(case, line)) is not None:
            first_matches.setdefault(candidate.error.name, (candidate, line, cite))
    for match, line, cite in first_matches.values():
        if match.error.unless in first_matches or _is_in_release_status(case, match):
            continue
        cause, headline = Cause.ADMISSION_REFUSED, f"{match.error.system} failed"
        if match.error.system not in _COMMANDS:
            cause, headline = Cause.APPLICATION_ERROR, "the saved output shows a platform error"
        cause = match.error.cause if match.error.cause in _PRESERVED_CAUSES else cause
        target = _find_target(case, match)
        yield Finding(
            cause=cause,
            object=target,
            confidence=estimate(Basis.INTERPRETED, "failed command"),
            summary=Summary(headline, f"{extract_message(line, 300, preferred=match.match.re)}{match.meaning}"),
            evidence=(cite(line),),
            facts={fact: text for fact, text in match.advice.items() if fact in KNOWN[cause]},
            affected=frozenset({str(target)} if target is not None else ()),
        )


def _is_in_release_status(case: Case, match: KnownErrorMatch) -> bool:
    """Return True if a Helm Release reports the same error in its conditions, and so gets its own finding."""
    releases = (
        release for group in case.evidence.objects.values() for release in group if release.get("kind") == "Release"
    )
    messages = (
        fields.text(condition, "message")
        for release in releases
        for condition in fields.items(release, "status", "conditions")
    )
    return any(map(match.error.phrases.search, messages))


def _match_known_error(case: Case, line: str) -> KnownErrorMatch | None:
    if not case.evidence.pasted:
        return known_errors.match_known_error(_SAVED_OUTPUT_ERRORS, line)
    from_server = line.startswith(_SERVER_ERROR_PREFIX)
    return known_errors.match_known_error(_PASTED_ERRORS, line) or (
        known_errors.match_product_error(line) if from_server else None
    )


def _iter_saved_lines(case: Case) -> Iterator[tuple[str, Callable[[str], Citation]]]:
    """Yield each line that belongs to no collected pod, with a function that cites it."""
    for note in case.evidence.notes:
        lines = note.lines if case.evidence.pasted else filter_lines_containing(note.lines, _KEYWORDS)
        yield from ((line, partial(citing.cite_note, note)) for line in lines)
    for log in case.evidence.logs if case.evidence.pasted else ():
        if case.find(kinds.POD, log.namespace, log.pod) is None:
            yield from ((line, partial(citing.cite_log, log)) for line in log.lines)


def _find_pasted_object(case: Case, line: str) -> TargetRef | None:
    """Return the pasted object that the line identifies unambiguously, by name or else by kind.

    An object that could not be created is a manifest, so it has no creation time.
    """
    pasted = [obj for objects in case.evidence.objects.values() for obj in objects] if case.evidence.pasted else []
    if "error when creating" in line:
        pasted = [obj for obj in pasted if not fields.text(obj, "metadata", "creationTimestamp")] or pasted
    quoted, words = set(re.findall(r'"([a-z0-9.-]+)"', line)), set(re.findall(r"\w+", line))
    matches = [obj for obj in pasted if fields.name(obj) in quoted] or [
        obj for obj in pasted if fields.text(obj, "kind") in words
    ]
    return build_target_ref(matches[0]) if len(matches) == 1 else None


def _find_exhausted_budget(case: Case, namespace: str) -> TargetRef | None:
    """Return the namespace's PodDisruptionBudget that allows no disruptions, if there is exactly one."""
    budgets = (
        budget
        for budget in case.evidence.list_objects(kinds.POD_DISRUPTION_BUDGET)
        if fields.namespace(budget) == namespace
    )
    exhausted = [budget for budget in budgets if fields.integer(budget, "status", "disruptionsAllowed") == 0]
    return build_target_ref(exhausted[0]) if len(exhausted) == 1 else None


def _find_target(case: Case, match: KnownErrorMatch) -> TargetRef | None:
    """Return the object named in the error, falling back to the only unhealthy workload."""
    groups = match.match.groupdict()
    if groups.get("node"):
        return TargetRef(api_version=kinds.NODE.api_version, kind=kinds.NODE.kind, name=groups["node"])
    if (
        match.error.cause is Cause.DISRUPTION_BLOCKED
        and (budget := _find_exhausted_budget(case, groups.get("place", ""))) is not None
    ):
        return budget
    if groups.get("place"):
        kind = kinds.find_kind_by_name(groups["it"]) if groups.get("name") else kinds.POD
        if kind is None:
            return None
        name = groups.get("name") or groups["it"]
        return TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=groups["place"], name=name)
    if (mention := _OBJECT_REFERENCE.search(match.match.string)) is not None and (
        kind := kinds.find_kind_by_name(mention["kind"])
    ):
        return TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=mention["place"], name=mention["name"])
    if (pasted := _find_pasted_object(case, match.match.string)) is not None:
        return pasted
    unhealthy = {workload.ref: workload for workload, _ in case.unhealthy_pods}
    unhealthy |= {workload.ref: workload for workload in case.workloads if workload.health.healthy is False}
    unambiguous = len(unhealthy) == 1 and match.error.system not in _COMMANDS
    return next(iter(unhealthy.values())).target if unambiguous else None
