"""The TLS Secret of an Ingress exists, but the ingress controller cannot use it.

The controller logs the reason once, when it loads the Secret. Later lines only report a missing certificate.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from incident_agents._diagnosis.absence import is_known_absent
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.levels import get_level
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.transcript import RECENCY_RECENT, IndexedLog
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_UNUSABLE = get_phrases("KeyUnusable")
_NAMESPACED_NAME = re.compile(r"(?<![\w./-])[a-z0-9][a-z0-9-]{0,62}/[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?")
_LINE_OFFSETS = (0, -1, 1, -2, 2)
"""Offsets from the error to lines that may name the Secret, most likely first."""
_MAX_OCCURRENCES = 20
"""How many of the latest occurrences of an error are checked."""
_CONFIDENCE = 82
_MAX_QUOTE_LENGTH = 200
_REMEDY = Remedy(
    "Recreate Secret {name} with a PEM certificate and its matching PEM key. In tls.crt, put the leaf certificate "
    "first, then the chain.",
    target="Secret/{name}",
    creates_target=True,
)


def find_unusable_tls_secrets(case: Case) -> Iterator[Finding]:
    """Yield a finding per TLS Secret for which the controller still logs errors."""
    ingress_by_secret = {
        f"{fields.namespace(ingress)}/{name}": ingress
        for ingress in case.evidence.list_objects(kinds.INGRESS)
        for tls in fields.items(ingress, "spec", "tls")
        if (name := fields.text(tls, "secretName"))
        and not is_known_absent(case.evidence, kinds.SECRET, fields.namespace(ingress), name)
    }
    for workload in case.workloads if ingress_by_secret else ():
        for indexed_log in case.listen_to(workload):
            lines = indexed_log.log.lines
            for index in (
                index
                for line_group in indexed_log.find_matching_groups(_UNUSABLE)
                for index in line_group.indexes[-_MAX_OCCURRENCES:]
            ):
                nearby = (lines[index + offset] for offset in _LINE_OFFSETS if 0 <= index + offset < len(lines))
                secret = next((name for line in nearby for name in _NAMESPACED_NAME.findall(line)), "")
                if secret in ingress_by_secret and (warning := _find_recent_warning(indexed_log, secret)):
                    yield _build_finding(
                        case, workload, ingress_by_secret.pop(secret), secret, indexed_log, (lines[index], warning)
                    )


def _find_recent_warning(indexed_log: IndexedLog, secret: str) -> str:
    """Return the last line that mentions the Secret if it is a recent warning or error, otherwise an empty string."""
    lines = indexed_log.log.lines
    last = max(n for n, line in enumerate(lines) if secret in line and secret in _NAMESPACED_NAME.findall(line))
    warns = get_level(lines[last].encode("utf-8", "replace")) >= Level.WARN
    return lines[last] if warns and indexed_log.recency(last) >= RECENCY_RECENT else ""


def _build_finding(
    case: Case, controller: Workload, ingress: Object, secret: str, indexed_log: IndexedLog, lines: tuple[str, str]
) -> Finding:
    """Build the finding for a TLS Secret that the ingress controller cannot use."""
    namespace, _, name = secret.partition("/")
    return build_object_finding(
        Cause.TLS_CERTIFICATE_INVALID,
        case.find(kinds.SECRET, namespace, name) or ingress,
        confidence=_CONFIDENCE,
        summary=f"{controller.ref} cannot use Secret {name} of Ingress {fields.name(ingress)}: "
        f"{extract_message(lines[0], _MAX_QUOTE_LENGTH)}",
        evidence=[citing.cite_log(indexed_log.log, line) for line in dict.fromkeys(lines)],
        facts={"remedy": _REMEDY.format(name=name)},
        affected=(ingress, controller),
    )
