"""The stored form of revision records: one key per workload UID in the first ConfigMap of each journal. Pure."""

import json
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime

from pydantic import AwareDatetime, TypeAdapter, ValidationError

from incident_commander._core.ports.revision_records import Observed, RevisionRecords
from incident_commander._facts.kube.revisions_order import TemplateId, is_rollback
from incident_commander.api.meta import format_time

MAX_TEMPLATES = 12
"""Per workload: more than the default ``revisionHistoryLimit`` retains."""
_WITHDRAWAL = Observed.ROLLED_BACK | Observed.WITHDRAWN
_BARRIERS = Observed.DECLARED_ASK | Observed.DECLARED_NEVER
_STORED = TypeAdapter(tuple[AwareDatetime, int, list[tuple[TemplateId, int]]])


@dataclass(slots=True)
class RevisionLog:
    """A workload's templates in the order of their first use. ``current`` has been in use from ``since``."""

    current: TemplateId
    since: datetime
    templates: dict[TemplateId, Observed] = field(default_factory=dict)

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
            del self.templates[min(older, key=lambda old: self.templates[old] == Observed.SERVED)]

    def serialise(self) -> str:
        """Return the stored form, which sorts by ``since``."""
        stored = [format_time(self.since), list(self.templates).index(self.current), list(self.templates.items())]
        return json.dumps(stored, separators=(",", ":"))


def parse_log(text: str) -> RevisionLog | None:
    """Parse a stored log, which is untrusted. Return None if it is invalid."""
    with suppress(ValidationError, IndexError):
        since, current, entries = _STORED.validate_json(text)
        templates = {template: Observed(flags & sum(Observed)) for template, flags in entries[:MAX_TEMPLATES]}
        return RevisionLog(list(templates)[current], since, templates)
    return None


def find_common_records(one: str, other: str) -> RevisionRecords:
    """Return the observations that both stored logs contain. One journal can add only a barrier."""
    first, second = parse_log(one), parse_log(other)
    if first is None or second is None:
        return {}
    common = {}
    for template in first.templates.keys() & second.templates.keys():
        left, right = first.templates[template], second.templates[template]
        # Hiding a failure must not leave the template with a clean record.
        is_disputed = Observed.FAILED in left ^ right
        agreed = left & right & ~Observed.SERVED if is_disputed else left & right
        common[template.digest] = agreed | ((left | right) & _BARRIERS)
    return common
