"""Measure an error ratio from the counts since its onset. Pure.

A fixed window dilutes a young outage with the healthy time before it, and so does the scrape in which it began.
"""

from collections import defaultdict
from collections.abc import Sequence
from itertools import accumulate, groupby, pairwise
from statistics import median_low

from incident_commander._facts.metrics.requests.counts import Interval
from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.metrics.service.statistics import MIN_EVIDENCE, add_min_effect, weigh_samples
from incident_commander._facts.metrics.symptoms.steps import Level

_MIN_ONGOING_FRACTION = 0.25


def count_since_onset(intervals: Sequence[Interval], until: float) -> tuple[float, Level] | None:
    """Return the Unix time of the scrape that showed the latest rise in errors, and the level from then to ``until``.

    Return None if the errors did not rise, or have ended.
    """
    known = [interval for interval in intervals if interval.end <= until]
    onset = None
    while rise := _find_rise([i for i in known if onset is None or i.end >= onset]):
        onset = rise
    if onset is None:
        return None
    scrape = _estimate_scrape_seconds(intervals)

    def count(start: float, end: float) -> Level | None:
        counted = [interval for interval in intervals if start <= interval.end <= end]
        if not (requests := sum(interval.requests for interval in counted)):
            return None
        seconds = scrape * ((counted[-1].end - counted[0].end) // scrape + 1)
        return Level(sum(interval.failures for interval in counted) / requests, requests / seconds)

    # The first whole interval may be scraped after ``until``. It still began before, but a fix may have lowered it.
    opening = filter(None, (count(onset, until), count(onset + scrape, onset + scrape)))
    level = count(onset + scrape, until) or max(opening, key=lambda candidate: candidate.value)
    # This also keeps a few errors just before a write from hiding an outage that the write caused.
    latest = count(max(onset, known[-1].end - scrape), until)
    return None if latest and latest.value < _MIN_ONGOING_FRACTION * level.value else (onset, level)


def _find_rise(intervals: Sequence[Interval]) -> float | None:
    """Return the end of the interval from which more requests most probably fail, if chance cannot explain it."""
    scrapes = [list(group) for _, group in groupby((i for i in intervals if i.requests), key=lambda i: i.end)]
    requests = list(accumulate(sum(i.requests for i in scrape) for scrape in scrapes))
    failures = list(accumulate(sum(i.failures for i in scrape) for scrape in scrapes))
    rises = []
    for scrape, earlier, failed in zip(scrapes[1:], requests, failures, strict=False):
        later = requests[-1] - earlier
        before, after = failed / earlier, (failures[-1] - failed) / later
        if after >= add_min_effect(RequestSignal.ERRORS, before):
            rises.append((weigh_samples(RequestSignal.ERRORS, (before, earlier), (after, later)), scrape[0].end))
    evidence, end = max(rises, default=(0.0, 0.0))
    return end if evidence >= MIN_EVIDENCE else None


def _estimate_scrape_seconds(intervals: Sequence[Interval]) -> float:
    ends = defaultdict(list)
    for interval in intervals:
        ends[interval.pod].append(interval.end)
    gaps = [later - earlier for times in ends.values() for earlier, later in pairwise(times) if later > earlier]
    return median_low(gaps) if gaps else intervals[-1].end - intervals[0].end
