"""The comparison of two revisions' growth, on curves with noise."""

import math
from collections.abc import Callable
from dataclasses import replace

import numpy as np
import pytest

from incident_commander._core.ports import Series
from incident_commander._facts.collect.release_growth.curves import build_curve
from incident_commander._facts.collect.release_growth.lifetimes import add_samples
from incident_commander._facts.collect.release_growth.load import measure_load
from incident_commander._facts.forecasting.lifetimes import Lifetime
from incident_commander._facts.forecasting.revision_growth import doubt_release
from incident_commander.api.meta import TargetRef

Curve = Callable[[float], float]
DAY = 24 * 60


def live(curve: Curve, minutes: float, *, noise: float = 0, seed: int = 0, step: int = 15, pod: str = "a") -> Lifetime:
    """Sample a curve of percent by minutes."""
    times = np.arange(0, 60 * minutes + 1, step)
    values = np.array([curve(time / 60) for time in times]) + np.random.default_rng(seed).normal(0, noise, len(times))
    return Lifetime(pod, np.column_stack([times, values]), 100)


def flat(minute: float) -> float:
    return 30 - 20 * math.exp(-minute)


def leak(minute: float) -> float:
    return flat(minute) + 2 * minute


@pytest.mark.parametrize(
    ("new", "previous", "doubt"),
    [
        (live(leak, 10), live(flat, 12), ""),
        (live(leak, 10), live(lambda _: 35, 3 * DAY, step=300), "too few samples"),
        (live(lambda m: 30 + m / 4, 120), live(lambda _: 35, 3 * DAY, step=300), ""),
        (live(lambda m: flat(m) + m / 4, 180), live(flat, 12), ""),
        (live(leak, 10), live(leak, 12), "grew too"),
        (live(leak, 10), live(lambda m: flat(m) + max(0, m - 20), 30), "grew too"),
        (live(leak, 10), live(flat, 2), "too few samples"),
        (live(leak, 2), live(flat, 12), "too few samples"),
        (live(leak, 10), live(lambda _: 70, 60), "the same level"),
        (live(leak, 10), live(lambda _: 97, 60), "at its limit"),
        (live(lambda m: 85 - 75 * math.exp(-m / 6), 12), live(flat, 12), "slowing down"),
        (live(lambda m: 30 + 2 * max(0, m - 15), 30), live(flat, 60), "without growth at first"),
    ],
)
def test_only_growth_that_came_with_the_release_is_attributed(new: Lifetime, previous: Lifetime, doubt: str) -> None:
    result = doubt_release(new, [new], [previous])
    assert doubt in result
    assert bool(result) is bool(doubt)


def test_a_revision_that_is_older_than_the_history_is_judged_by_its_last_hour() -> None:
    coarse, fine = live(lambda _: 35, 3 * DAY, step=300), live(lambda _: 35, 60)
    (previous,) = add_samples([coarse], {coarse.pod: fine.points + np.array([coarse.end - fine.end, 0])})
    new = live(leak, 10)
    assert doubt_release(new, [new], [previous]) == ""


def test_one_growing_pod_does_not_implicate_the_release() -> None:
    subject = live(leak, 10)
    assert "other containers" in doubt_release(subject, [subject, live(flat, 10)], [live(flat, 12)])


@pytest.mark.parametrize(
    ("first", "doubt"),
    [
        (live(flat, 20), "the new revision ran without growth at first"),
        (live(lambda m: flat(m) + 2 * max(0, m - 8), 20), "the new revision ran without growth at first"),
        (live(leak, 20), ""),
    ],
    ids=["flat", "late", "leak"],
)
def test_restarts_do_not_hide_that_the_release_began_without_growth(first: Lifetime, doubt: str) -> None:
    later = [replace(each := live(leak, 10), points=each.points + np.array([start, 0])) for start in (1200, 1800)]
    assert doubt_release(later[-1], [first, *later], [live(flat, 12)]) == doubt


def test_a_standby_that_does_not_grow_does_not_clear_the_release() -> None:
    new = [live(flat, 10), live(leak, 10), live(leak, 10)]
    assert doubt_release(new[1], new, [live(flat, 12)]) == ""


@pytest.mark.parametrize("minutes", range(12, 20))
def test_a_heap_that_is_measured_only_after_collections_is_compared_by_its_steps(minutes: int) -> None:
    def collect(curve: Curve, offset: float = 0) -> Curve:
        return lambda minute: curve(last) if (last := (minute - offset) // 2.5 * 2.5 + offset) > 0 else 0

    new = live(collect(leak), minutes)
    assert not doubt_release(new, [new], [live(collect(lambda _: 30), 12)], is_stepped=True)
    for offset in (0, 1, 2):
        assert doubt_release(new, [new], [live(collect(leak, offset), 12)], is_stepped=True)


def count_attributions(new: Curve, previous: Curve) -> int:
    count = 0
    for seed in range(200):
        rng = np.random.default_rng(seed)
        noise, minutes = rng.uniform(0, 1), rng.uniform(10, 25)
        pods = [live(new, minutes, noise=noise, seed=4 * seed + n) for n in (0, 1)]
        earlier = [live(previous, rng.uniform(12, 25), noise=noise, seed=4 * seed + n) for n in (2, 3)]
        count += not doubt_release(pods[0], pods, earlier)
    return count


def test_noise_rarely_hides_a_new_leak() -> None:
    assert count_attributions(leak, flat) >= 190


@pytest.mark.parametrize("new", [leak, flat])
def test_noise_never_implicates_a_release_that_changed_nothing(new: Curve) -> None:
    assert count_attributions(new, new) == 0


def test_a_curve_is_bounded_and_shows_the_end_of_a_container_older_than_the_history() -> None:
    lifetime = live(lambda minute: 20 if minute < DAY else 40, 3 * DAY, step=300)
    curve = build_curve(lifetime, 1, 200, lifetime.end, previous_until=1800)
    assert (curve.is_age_unknown, curve.age_seconds[-1], set(curve.permille)) == (True, 1800, {200})
    assert len(curve.permille) == 40


def test_the_load_of_a_whole_workload_is_divided_among_its_pods() -> None:
    target = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="web")
    results = [
        Series({"exported_service": name}, ((60, rate), (120, rate))) for name, rate in (("web", 12), ("api", 99))
    ]
    assert measure_load(results, target, [live(flat, 5, pod=pod) for pod in "abc"]) == 4
    assert measure_load(results[1:], target, [live(flat, 5)]) is None
