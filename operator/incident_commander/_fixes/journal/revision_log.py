"""The stored form of revision records: one key per workload UID in the first ConfigMap of each journal. Pure."""

import json
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime
from typing import NamedTuple

from pydantic import AwareDatetime, TypeAdapter, ValidationError

from incident_commander._core.ports.revision_records import RECORDED_BARRIERS, Observed, RevisionRecords
from incident_commander._facts.kube.revisions_order import TemplateId, is_rollback
from incident_commander.api.meta import format_time

MAX_TEMPLATES = 12
"""Per workload: more than the default ``revisionHistoryLimit`` retains."""
_WITHDRAWAL = Observed.ROLLED_BACK | Observed.WITHDRAWN
_HEALTH = Observed.SERVED | Observed.FAILED


class _StoredLog(NamedTuple):
    since: AwareDatetime
    current: int
    templates: list[tuple[TemplateId, int]]
    contents: tuple[tuple[str, int], ...] = ()


_STORED = TypeAdapter(_StoredLog)


@dataclass(slots=True)
class RevisionLog:
    """A workload's templates in the order of their first use. ``current`` has been in use from ``since``."""

    current: TemplateId
    since: datetime
    templates: dict[TemplateId, Observed] = field(default_factory=dict)
    contents: dict[str, Observed] = field(default_factory=dict)
    """The health of each template with its checksum annotations, by ``identify_content``. The last is in use."""

    def __post_init__(self) -> None:
        self.templates.setdefault(self.current, Observed.NOTHING)

    def switch(self, template: TemplateId, now: datetime, *, by_user: bool) -> None:
        """Make a template current. A rollback applies to every template that it passes."""
        self.templates[template] = self.templates.get(template, Observed.NOTHING) & ~_WITHDRAWAL
        self.current, self.since = template, now
        introduced = list(self.templates)
        for old in introduced:
            if Observed.ROLLED_BACK not in self.templates[old] and is_rollback(old, template, introduced):
                self.templates[old] |= _WITHDRAWAL if by_user else Observed.ROLLED_BACK
        if len(introduced) > MAX_TEMPLATES:
            # A run of bad releases must not displace the one that they were all rolled back to.
            older = (old for old in introduced[: MAX_TEMPLATES // 2] if old != template)
            del self.templates[min(older, key=lambda old: self.templates[old] & ~RECORDED_BARRIERS == Observed.SERVED)]

    def switch_content(self, content: str) -> bool:
        """Make a content current, and return True if another was."""
        if next(reversed(self.contents), None) == content:
            return False
        self.contents[content] = self.contents.pop(content, Observed.NOTHING)
        if len(self.contents) > MAX_TEMPLATES:
            del self.contents[next(iter(self.contents))]
        return True

    def list_current(self) -> list[Observed]:
        """Return the records of the current template and of its content."""
        return [self.templates[self.current], *list(self.contents.values())[-1:]]

    def update(self, *, add: Observed, remove: Observed) -> None:
        """Update the records of the current template and of its content."""
        self.templates[self.current] = self.templates[self.current] & ~remove | add
        for content in list(self.contents)[-1:]:
            self.contents[content] = self.contents[content] & ~remove | add & _HEALTH

    def serialise(self) -> str:
        """Return the stored form, which sorts by ``since``."""
        current = list(self.templates).index(self.current)
        stored = [format_time(self.since), current, list(self.templates.items()), list(self.contents.items())]
        return json.dumps(stored, separators=(",", ":"))


def parse_log(text: str) -> RevisionLog | None:
    """Parse a stored log, which is untrusted. Return None if it is invalid."""
    with suppress(ValidationError, IndexError):
        since, current, entries, contents = _STORED.validate_json(text)
        templates = {template: Observed(flags & sum(Observed)) for template, flags in entries[:MAX_TEMPLATES]}
        health = {content: Observed(flags & _HEALTH) for content, flags in contents[-MAX_TEMPLATES:]}
        return RevisionLog(list(templates)[current], since, templates, health)
    return None


def find_common_records(one: str, other: str) -> RevisionRecords:
    """Return the observations that both stored logs contain. One journal can add only a barrier."""
    first, second = parse_log(one), parse_log(other)
    if first is None or second is None:
        return {}
    templates = first.templates.keys() & second.templates.keys()
    contents = first.contents.keys() & second.contents.keys()
    common = {content: _find_common(first.contents[content], second.contents[content]) for content in contents}
    return common | {t.digest: _find_common(first.templates[t], second.templates[t]) for t in templates}


def _find_common(left: Observed, right: Observed) -> Observed:
    # Hiding a failure must not leave the template with a clean record.
    is_disputed = Observed.FAILED in left ^ right
    agreed = left & right & ~Observed.SERVED if is_disputed else left & right
    return agreed | ((left | right) & RECORDED_BARRIERS)
