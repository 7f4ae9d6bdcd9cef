"""Apply the current redaction rules to packs that an earlier release stored. Pure.

Redaction changes a version's digest, and so the fingerprint by which its successor refers to it. The links are
rewritten before the contents, so that an interrupted rewrite can be repeated.
"""

import json
from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import replace
from functools import lru_cache
from typing import NamedTuple

import jsonpointer

from incident_commander._core.ports import Object, Version
from incident_commander._facts.kube.content import compute_digest
from incident_commander._facts.redaction.markers import list_changed_redactions, list_redacted_fields
from incident_commander._facts.redaction.objects import redact_object
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._fixes.journal.emails import select_email_fields
from incident_commander._fixes.journal.packing import Entry, format_line, iter_entries, pack_lines

_MAX_CACHED_TEXTS = 20_000
Rewrite = Callable[[bytes], bytes]


class _Exposure(NamedTuple):
    """The content of a stored version with a credential, before and after redaction."""

    stored: Object
    redacted: Object
    digest: str
    fingerprint: str
    fields: list[str]


class _CachingRedactor(Redactor):
    """Scans each string once, because the versions of an object share most of theirs."""

    def __init__(self) -> None:
        super().__init__()
        self._redact = lru_cache(_MAX_CACHED_TEXTS)(Redactor().text)

    def text(self, text: str) -> str:
        """Redact a text."""
        return self._redact(text)


def plan_redaction(versions: Iterable[Version]) -> list[Rewrite]:
    """Return the passes over all packs that remove the credentials in these versions, if they have any."""
    exposures = _find_exposures(versions)
    if not exposures:
        return []
    return [
        lambda packed: _rewrite_pack(packed, lambda version: _relink(version, exposures)),
        lambda packed: _rewrite_pack(packed, lambda version: _redact(version, exposures)),
    ]


def _find_exposures(versions: Iterable[Version]) -> dict[str, _Exposure]:
    """Index the contents that have an unredacted credential by their stored fingerprint."""
    redactor, seen, exposures = _CachingRedactor(), set(), {}
    for version in versions:
        identity = version.uid, version.digest, bool(version.email_fields)
        if (stored := version.content) is None or identity in seen:
            continue
        seen.add(identity)
        # A stored e-mail address may turn out to be a password.
        if (redacted := redact_object(version.kind, version.restore_emails(stored), redactor)) == stored:
            continue
        fields = [
            path
            for path in list_redacted_fields(redacted)
            if jsonpointer.resolve_pointer(redacted, path) != jsonpointer.resolve_pointer(stored, path, None)
        ]
        if fields:
            digest = compute_digest(redacted)
            fingerprint = replace(version, digest=digest).fingerprint
            exposures[version.fingerprint] = _Exposure(stored, redacted, digest, fingerprint, fields)
    return exposures


def _relink(version: Version, exposures: dict[str, _Exposure]) -> Version:
    """Refer to the predecessor's new fingerprint, and record which of the credentials differ from its."""
    own, before = exposures.get(version.fingerprint), exposures.get(version.previous)
    is_known = version.changed_redactions is not None or not version.redacted
    if own and version.previous and is_known:
        changed = list_changed_redactions(version.kind, before.stored, own.stored) if before else own.fields
        paths = {*(version.changed_redactions or ()), *set(changed).intersection(own.fields)}
        version = replace(version, changed_redactions=tuple(sorted(paths)))
    return replace(version, previous=before.fingerprint) if before else version


def _redact(version: Version, exposures: dict[str, _Exposure]) -> Version:
    if (own := exposures.get(version.fingerprint)) is None:
        return version
    if (original := version.restorable_content) is None:  # An evicted version retains only its digest.
        return replace(version, digest=own.digest)
    emails = select_email_fields(version.kind, original, own.redacted) if version.email_fields else {}
    return replace(version, content=own.redacted, digest=own.digest, redacted=True, email_fields=emails)


def _rewrite_pack(packed: bytes, rewrite: Callable[[Version], Version]) -> bytes:
    """Return the pack with its versions rewritten. Raises ``ValueError`` for an invalid pack."""
    lines, is_changed = [], False
    for entry in iter_entries(packed):
        line = _format_entry(entry)
        with suppress(ValueError):  # A version that this release cannot parse stays as it is.
            if (rewritten := rewrite(version := entry.load())) is not version:
                line, is_changed = format_line(rewritten), True
        lines.append(line)
    return pack_lines(lines) if is_changed else packed


def _format_entry(entry: Entry) -> bytes:
    return json.dumps(entry.name).encode() + b"\t" + entry.payload
