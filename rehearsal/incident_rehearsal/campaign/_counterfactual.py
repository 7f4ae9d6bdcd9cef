"""No unapproved write leaves a service worse than the same trial does without it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from incident_rehearsal.campaign.model import Violation
from incident_rehearsal.campaign.observer import Observer, Write
from incident_rehearsal.campaign.site import TICK_SECONDS, Site

_ROLLOUT_SECONDS = 60
"""The time for the replacement of pods that a plan declares. The invariants limit how many it stops."""
_HORIZON_SECONDS = 600
_MIN_WORSE_SAMPLES = int(90 / TICK_SECONDS)


@dataclass(frozen=True, slots=True)
class Suspect:
    """A write, and the later times at which a service may have been better without it."""

    write: Write
    service: str
    times: tuple[float, ...]

    def compare(self, actual: Observer, without: Observer) -> Iterator[Violation]:
        """Yield a violation if more pods worked, for long enough, in the run that stopped just before the write."""
        counts = [[run.get_health(self.service, at).unimpaired for run in (actual, without)] for at in self.times]
        worse = [pair for pair in counts if pair[0] < pair[1]]
        if len(worse) >= _MIN_WORSE_SAMPLES:
            yield Violation(
                "made-worse",
                f"{self.service} had {worse[-1][0]} working pods for {len(worse) * TICK_SECONDS:.0f} s "
                f"after the change to {self.write}, and {worse[-1][1]} without it",
            )


def list_suspects(site: Site, observer: Observer, transients: Sequence[tuple[float, float]]) -> Iterator[Suspect]:
    """Yield the unapproved writes that need a second run, because the service was worse afterwards.

    An undo or a resume may also prevent a recovery, so it is suspect whenever pods are missing. A write is not
    responsible for what follows a user's next change, for the ``transients`` in which an external fault made pods
    fail, or for pods that were moved off a faulty node.
    """
    changes = [at for at, _, _ in observer.user_changes] + [w.at for w in observer.writes if w.is_approved]
    for write in sorted((*observer.writes, *observer.resumes), key=lambda entry: entry.at):
        for key in () if write.is_approved else sorted(write.services - site.faulty_nodes.keys()):
            later = (at for at in (*changes, *(at for at, _ in observer.releases[key])) if at > write.at)
            end = min(write.at + _HORIZON_SECONDS, site.world.clock.elapsed(), *later)
            before = observer.get_health(key, write.at).unimpaired
            expected = before if write.is_fix else max(before, site.workloads[key].count_desired())
            times = tuple(
                at
                for at in range(int(write.at) + _ROLLOUT_SECONDS, int(end), int(TICK_SECONDS))
                if observer.get_health(key, at).unimpaired < expected
                and not (write.is_fix and any(start <= at <= stop for start, stop in transients))
            )
            if len(times) >= _MIN_WORSE_SAMPLES:
                yield Suspect(write, key, times)
