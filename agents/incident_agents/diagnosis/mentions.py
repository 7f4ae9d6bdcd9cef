"""What one finding quotes may name the object of another, which is not well either: then that one is behind it.

Programs call a thing by its name, as ``Topic payments not present``, by its kind, as ``stream not found``, or by what
people call it, as ``not enough bookies``. A controller says of what it works at the same as its status does.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from incident_agents.diagnosis.analysers.custom.ties import resources
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.ranking import BAR
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import CitationKind
from incident_commander.evidence import fields
from incident_commander.evidence.logs.gist import gist

_BLAMED = 72
"""Whoever is not well, and is missed by somebody who names him."""
_LEAST = 4
"""Letters of a name that is no everyday word."""
_ALIKE = 24
"""Characters that two quotations share when they are about the same."""
_MOST, _QUOTED = 60, 400
"""Findings that are compared with each other, and characters of a message."""
_EVERYDAY = frozenset(
    (
        *("agent", "backend", "client", "cluster", "controller", "daemon", "data", "database", "events"),
        *("exporter", "frontend", "gateway", "group", "main", "manager", "master", "metrics", "monitor"),
        *("node", "operator", "primary", "proxy", "queue", "replica", "runner", "scheduler", "server"),
        *("service", "session", "source", "storage", "store", "system", "task", "test", "user"),
        *("webhook", "worker"),
    )
)
_ABSENT = re.compile(r"(?i)\b(not|no|un)\b.{0,12}\b(found|exist|present|such|known|available)|\bmissing\b|\bunknown\b")
_JOINT = re.compile(r"(?<=[a-z])(?=[A-Z])")


@dataclass(frozen=True, slots=True)
class _Said:
    """``whole``: with the fields of its record."""

    whole: str
    message: str


@dataclass(frozen=True, slots=True)
class _Known:
    """What an object is called: ``names`` and ``kind`` of a custom resource, ``words`` of a workload's own name."""

    names: frozenset[str] = frozenset()
    kind: str = ""
    says: str = ""
    words: frozenset[str] = frozenset()


def linked(case: Case, findings: Sequence[Finding]) -> list[Finding]:
    """The same, each with those that it names; whoever is named is surer."""
    if not 1 < len(findings) <= _MOST:
        return list(findings)
    known = [_known(case, one) for one in findings]
    said = [_said(one) for one in findings]
    named = {(n, m) for n, m in _pairs(findings) if _names(said[n], findings[n], findings[m], known[m])}
    named |= {(n, m) for n, m in _pairs(findings) if _worked_at(findings[n], findings[m], said[m])}
    named |= {(n, m) for n, m in _pairs(findings) if _unread(case, findings[n], findings[m])}
    named |= {(n, m) for n, m in _pairs(findings) if _speaks_of(said[n], findings[n], findings[m], known[m].words)}
    blamed = {(n, m) for n, m in named if (m, n) not in named or not known[n].names}
    behind = {m for n, m in blamed if (m, n) not in blamed}
    return [
        replace(
            one,
            confidence=max(one.confidence, _BLAMED) if n in behind else one.confidence,
            blames=one.blames | {str(findings[m].object) for at, m in blamed if at == n and m in behind},
        )
        for n, one in enumerate(findings)
    ]


def _pairs(findings: Sequence[Finding]) -> Iterator[tuple[int, int]]:
    """Those that are sure enough to count, each with all others about another object."""
    for n, effect in enumerate(findings):
        if effect.confidence < BAR or effect.object is None or not effect.cause.record.by_words:
            continue
        for m, other in enumerate(findings):
            if other.object is not None and other.object != effect.object:
                yield n, m


def _said(finding: Finding) -> _Said:
    """What others say in it, and what it says is missing."""
    quoted = [one.value for one in finding.evidence if one.kind in (CitationKind.LOG, CitationKind.EVENT)]
    missing = _missing_config_terms(finding) if finding.cause is Cause.CONFIG_MISSING else ""
    return _Said(" ".join((*quoted, missing)), " ".join((*(gist(one, _QUOTED) for one in quoted), missing)))


def _missing_config_terms(finding: Finding) -> str:
    """Return the missing Secret, ConfigMap or key in the form of an API error, so that it is matched like one."""
    facts = finding.facts
    sources = (kind for kind in ("secret", "configMap") if kind in facts)
    return " ".join(f"{kind} {facts[kind]} {facts.get('key', 'not found')}" for kind in sources)


def _known(case: Case, finding: Finding) -> _Known:
    ref = finding.object
    obj = resources(case).get(str(ref))
    if ref is None or obj is None:
        parts = ref.name.lower().split("-") if ref is not None and str(ref) in case.by_ref else []
        return _Known(words=frozenset(p for p in parts if p.isalpha() and len(p) >= _LEAST and p not in _EVERYDAY))
    names = {ref.name, *_given(obj.get("spec"))}
    kind = _JOINT.split(ref.kind)[-1].lower()
    return _Known(frozenset(name for name in names if len(name) >= _LEAST), kind, finding.facts.get("reason", ""))


def _given(spec: object) -> Iterator[str]:
    """``topicName: orders``, ``secretName: shop-tls``."""
    for key in spec if isinstance(spec, dict) else ():
        if key == "name" or key.endswith("Name"):
            yield fields.text(spec, key)


def _names(said: _Said, effect: Finding, other: Finding, known: _Known) -> bool:
    """Whether a custom resource is meant: by its own words, its name, or its kind where there is none of it."""
    own, ref = effect.object, other.object
    if own is None or ref is None or not known.names:
        return False
    if known.says and known.says[:_ALIKE] in said.whole:
        return True
    if any(name != own.name and _stands(rf"{ref.namespace}\W{re.escape(name)}", said.whole) for name in known.names):
        return True
    if ref.namespace != own.namespace:
        return False
    if any(name not in own.name and _stands(re.escape(name), said.message) for name in known.names):
        return True
    return _ABSENT.search(said.message) is not None and _stands(rf"(?i:{re.escape(known.kind)})", said.message)


def _worked_at(effect: Finding, other: Finding, said: _Said) -> bool:
    """Whether a program says why it cannot do what somebody waits for, and names him."""
    ref = effect.object
    if ref is None or ref.kind != kinds.PERSISTENT_VOLUME_CLAIM.kind or other.cause is not Cause.APPLICATION_ERROR:
        return False
    return _stands(rf"{ref.namespace}/{re.escape(ref.name)}", said.whole)


def _unread(case: Case, effect: Finding, other: Finding) -> bool:
    """Whether a custom resource refers to a kind that its controller has no right to read."""
    resource = other.facts.get("resource", "") if other.cause is Cause.RBAC_FORBIDDEN else ""
    obj = resources(case).get(str(effect.object)) if resource else None
    referred = {f"{fields.text(ref, 'kind').lower()}s" for ref in fields.mapping(obj, "spec").values()}
    return resource.partition(".")[0] in referred


def _speaks_of(said: _Said, effect: Finding, other: Finding, words: frozenset[str]) -> bool:
    """Whether a workload is meant by a part of its name, also in the plural, and says itself what is wrong."""
    own, ref = effect.object, other.object
    if own is None or ref is None or other.confidence < BAR or not other.cause.record.by_words:
        return False
    near = (
        word for word in words if word not in own.name and (ref.namespace == own.namespace or word == ref.namespace)
    )
    return any(_stands(rf"(?i:{word}s?)", said.message) for word in near)


def _stands(pattern: str, text: str) -> bool:
    return re.search(rf"(?<![\w-]){pattern}(?![\w-])", text) is not None
