"""The paging invariant: a page is open exactly while the problem is ongoing and needs a human."""

from __future__ import annotations

from collections.abc import Callable

from incident_commander.adapters.destinations.content import Stage, classify_notice
from incident_commander.api.incident import Outcome, Phase
from incident_commander.ports import Notice
from incident_rehearsal.system import RehearsedSystem


class Pager:
    """A destination that keeps one page per deduplication key, as PagerDuty does."""

    def __init__(self) -> None:
        self.notices: list[Notice] = []
        self.keys: list[str] = []
        self.open: dict[str, Stage] = {}
        self.pages_opened = 0
        self.resolved_early: list[Notice] = []
        self.is_healthy: Callable[[], bool] = lambda: True

    @property
    def events(self) -> list[str]:
        return [str(notice.event) for notice in self.notices]

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        self.notices.append(notice)
        self.keys.append(key)
        stage = classify_notice(notice)[1]
        if stage is Stage.CALL:
            self.pages_opened += notice.uid not in self.open
            self.open[notice.uid] = stage
        elif stage is Stage.TAKEN and notice.uid in self.open:
            self.open[notice.uid] = stage
        elif stage is Stage.OVER and self.open.pop(notice.uid, None) and not self.is_healthy():
            self.resolved_early.append(notice)
        return notice.uid


def assert_pages_follow_state(system: RehearsedSystem) -> None:
    """Check every pager of a settled system that uses the default routing."""
    for pager in system.destinations.values():
        if not isinstance(pager, Pager):
            continue
        early = [notice for notice in pager.resolved_early if notice.outcome != Outcome.INCONCLUSIVE]
        assert not early, "a page was resolved during the outage"
        for incident in system.incidents():
            status, is_open = incident.status, incident.metadata.uid in pager.open
            recovered = status.problem is not None and status.problem.recovered_at is not None
            if recovered or status.phase is Phase.RESOLVED or status.outcome is Outcome.SELF_HEALED:
                assert not is_open, f"{incident.key} has recovered, but its page is open"
            elif status.phase is Phase.ESCALATED or status.outcome in (Outcome.RECOMMENDED, Outcome.REJECTED):
                assert is_open, f"{incident.key} needs a human, but has no open page"
