"""Link findings: if one finding's error mentions the failing object of another, that object is the deeper cause.

Errors refer to an object by name (``Topic payments not present``), by kind (``stream not found``) or by part of a
workload's name (``not enough bookies``). A controller may also log the same message as the resource's status.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.custom_resources.relations import get_resources
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.gist import extract_message
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import CitationKind

_MIN_NAME_LENGTH = 4
"""Shorter names match ordinary words too often."""
_MATCH_PREFIX_LENGTH = 24
"""Two messages that share a prefix of this length are treated as the same error."""
_MAX_FINDINGS, _MAX_QUOTE_LENGTH = 60, 400
"""Bounds on the cost of the pairwise comparison."""
_GENERIC_NAMES = frozenset(
    (
        *("agent", "backend", "client", "cluster", "controller", "daemon", "data", "database", "events"),
        *("exporter", "frontend", "gateway", "group", "main", "manager", "master", "metrics", "monitor"),
        *("node", "operator", "primary", "proxy", "queue", "replica", "runner", "scheduler", "server"),
        *("service", "session", "source", "storage", "store", "system", "task", "test", "user"),
        *("webhook", "worker"),
    )
)
_ABSENT = re.compile(r"(?i)\b(not|no|un)\b.{0,12}\b(found|exist|present|such|known|available)|\bmissing\b|\bunknown\b")
_CAMEL_BOUNDARY = re.compile(r"(?<=[a-z])(?=[A-Z])")


@dataclass(frozen=True, slots=True)
class _Quotes:
    """The text that a finding quotes. ``full_text`` includes structured log fields; ``message`` does not."""

    full_text: str
    message: str


@dataclass(frozen=True, slots=True)
class _Identity:
    """Terms that identify an object: a custom resource's names, kind and status, or parts of a workload's name."""

    names: frozenset[str] = frozenset()
    kind: str = ""
    status: str = ""
    terms: frozenset[str] = frozenset()


def record_mentions(case: Case, findings: Sequence[Finding]) -> tuple[list[Finding], set[int]]:
    """Record which findings mention each other's objects. Also return the indices of the mentioned ones."""
    if not 1 < len(findings) <= _MAX_FINDINGS:
        return list(findings), set()
    identities = [_build_identity(case, finding) for finding in findings]
    quotes = [_collect_quotes(finding) for finding in findings]
    mentions = {
        (n, m)
        for n, m in _iter_pairs(findings)
        if _mentions_resource(quotes[n], findings[n], findings[m], identities[m])
    }
    mentions |= {(n, m) for n, m in _iter_pairs(findings) if _mentions_claim(findings[n], findings[m], quotes[m])}
    mentions |= {(n, m) for n, m in _iter_pairs(findings) if _references_forbidden_kind(case, findings[n], findings[m])}
    mentions |= {
        (n, m)
        for n, m in _iter_pairs(findings)
        if _mentions_workload(quotes[n], findings[n], findings[m], identities[m].terms)
    }
    links = {(n, m) for n, m in mentions if (m, n) not in mentions or not identities[n].names}
    causes = {m for n, m in links if (m, n) not in links}
    return [
        replace(
            finding,
            suspects=finding.suspects | {str(findings[m].object) for source, m in links if source == n and m in causes},
        )
        for n, finding in enumerate(findings)
    ], causes


def _iter_pairs(findings: Sequence[Finding]) -> Iterator[tuple[int, int]]:
    """Yield index pairs of a confident, message-based finding and each finding about a different object."""
    for n, effect in enumerate(findings):
        if effect.confidence < CONFIDENCE_THRESHOLD or effect.object is None or not effect.cause.record.by_words:
            continue
        for m, other in enumerate(findings):
            if other.object is not None and other.object != effect.object and not other.refuted:
                yield n, m


def _collect_quotes(finding: Finding) -> _Quotes:
    """Collect the finding's log and event quotes, plus any missing configuration object."""
    quoted = [
        citation.value for citation in finding.evidence if citation.kind in (CitationKind.LOG, CitationKind.EVENT)
    ]
    missing = _format_missing_config(finding) if finding.cause is Cause.CONFIG_MISSING else ""
    return _Quotes(
        " ".join((*quoted, missing)),
        " ".join((*(extract_message(text, _MAX_QUOTE_LENGTH) for text in quoted), missing)),
    )


def _format_missing_config(finding: Finding) -> str:
    """Return the missing Secret, ConfigMap or key in the form of an API error, so that it is matched like one."""
    facts = finding.facts
    sources = (kind for kind in ("secret", "configMap") if kind in facts)
    return " ".join(f"{kind} {facts[kind]} {facts.get('key', 'not found')}" for kind in sources)


def _build_identity(case: Case, finding: Finding) -> _Identity:
    """Collect the terms by which another object's error message could refer to the finding's object."""
    ref = finding.object
    obj = get_resources(case).get(str(ref))
    if ref is None or obj is None:
        parts = ref.name.lower().split("-") if ref is not None and str(ref) in case.by_ref else []
        return _Identity(
            terms=frozenset(p for p in parts if p.isalpha() and len(p) >= _MIN_NAME_LENGTH and p not in _GENERIC_NAMES)
        )
    names = {ref.name, *_iter_spec_names(obj.get("spec"))}
    kind = _CAMEL_BOUNDARY.split(ref.kind)[-1].lower()
    return _Identity(
        frozenset(name for name in names if len(name) >= _MIN_NAME_LENGTH), kind, finding.facts.get("reason", "")
    )


def _iter_spec_names(spec: object) -> Iterator[str]:
    """Yield the names that a spec declares, such as ``topicName: orders`` or ``secretName: shop-tls``."""
    for key in spec if isinstance(spec, dict) else ():
        if key == "name" or key.endswith("Name"):
            yield fields.text(spec, key)


def _mentions_resource(quotes: _Quotes, effect: Finding, other: Finding, identity: _Identity) -> bool:
    """Return True if the quotes contain the custom resource's status or name, or report its kind as missing."""
    source, ref = effect.object, other.object
    if source is None or ref is None or not identity.names:
        return False
    if identity.status and identity.status[:_MATCH_PREFIX_LENGTH] in quotes.full_text:
        return True
    if any(
        name != source.name and _contains_word(rf"{ref.namespace}\W{re.escape(name)}", quotes.full_text)
        for name in identity.names
    ):
        return True
    if ref.namespace != source.namespace:
        return False
    if any(name not in source.name and _contains_word(re.escape(name), quotes.message) for name in identity.names):
        return True
    return _ABSENT.search(quotes.message) is not None and _contains_word(
        rf"(?i:{re.escape(identity.kind)})", quotes.message
    )


def _mentions_claim(effect: Finding, other: Finding, quotes: _Quotes) -> bool:
    """Return True if an application error, such as a provisioner's, names the affected PVC."""
    ref = effect.object
    if ref is None or ref.kind != kinds.PERSISTENT_VOLUME_CLAIM.kind or other.cause is not Cause.APPLICATION_ERROR:
        return False
    return _contains_word(rf"{ref.namespace}/{re.escape(ref.name)}", quotes.full_text)


def _references_forbidden_kind(case: Case, effect: Finding, other: Finding) -> bool:
    """Return True if a custom resource references a kind that its controller has no permission to read."""
    resource = other.facts.get("resource", "") if other.cause is Cause.RBAC_FORBIDDEN else ""
    obj = get_resources(case).get(str(effect.object)) if resource else None
    referred = {f"{fields.text(ref, 'kind').lower()}s" for ref in fields.mapping(obj, "spec").values()}
    return resource.partition(".")[0] in referred


def _mentions_workload(quotes: _Quotes, effect: Finding, other: Finding, name_parts: frozenset[str]) -> bool:
    """Return True if the quotes contain part of the name (or its plural) of a workload that logs errors itself."""
    source, ref = effect.object, other.object
    if source is None or ref is None or other.confidence < CONFIDENCE_THRESHOLD or not other.cause.record.by_words:
        return False
    candidates = (
        word
        for word in name_parts
        if word not in source.name and (ref.namespace == source.namespace or word == ref.namespace)
    )
    return any(_contains_word(rf"(?i:{word}s?)", quotes.message) for word in candidates)


def _contains_word(pattern: str, text: str) -> bool:
    return re.search(rf"(?<![\w-]){pattern}(?![\w-])", text) is not None
