"""A gap has its names; where room is short, the first of them."""

import copy

import pytest

from incident_commander._facts.collect.gaps import Gap, Gaps, shorten_gap


def test_of_a_gap_with_many_names_the_first_are_shown_where_room_is_short() -> None:
    gaps = Gaps()
    for n in range(20):
        gaps.add("not in the bundle: at all", f"kind-{n}")
    (gap,) = gaps.format_messages(5)
    assert "kind-19: not in the bundle: at all" in gap
    assert shorten_gap(gap).endswith("kind-11 and 8 more: not in the bundle: at all")


def test_a_gap_without_names_is_shown_as_it_is() -> None:
    said = "a, b, c, d, e, f, g, h, i, j, k, l, m, n"
    assert shorten_gap(said) == said
    assert shorten_gap("pods: 2 are not well-formed objects") == "pods: 2 are not well-formed objects"


def test_a_shortened_gap_counts_all_of_its_sources():
    gaps = Gaps()
    for n in range(150):
        gaps.add("timed out", f"pod-{n}")
    assert shorten_gap(gaps.format_messages(1)[0]).endswith("pod-11 and 138 more: timed out")


def test_a_name_does_not_make_a_gap_a_permission_error():
    gaps = Gaps()
    gaps.add("timed out", "pods in forbidden-words")
    gaps.add("no access", "events", is_forbidden=True)
    assert [Gap.of(gap).is_forbidden for gap in copy.deepcopy(gaps.format_messages(2))] == [False, True]


@pytest.mark.parametrize("prefix", ["", "when it was captured: "])
def test_a_stored_gap_keeps_its_text_and_regains_its_fields(prefix):
    gap = Gap.of(text := f"{prefix}pods, events: Forbidden: no")
    assert (gap, gap.sources, gap.reason, gap.is_forbidden) == (text, ("pods", "events"), "Forbidden: no", True)


def test_the_refusals_that_are_shown_do_not_depend_on_their_order_of_arrival():
    def show(resources):
        gaps = Gaps()
        gaps.add("no Prometheus")
        for resource in resources:
            gaps.add(f"cannot list {resource}", is_forbidden=True)
        return gaps.format_messages(2)

    assert show(["pods", "jobs"]) == show(["jobs", "pods"]) == ["no Prometheus", "cannot list jobs", "and 1 more gaps"]
