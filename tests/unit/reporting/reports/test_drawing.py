"""A plot as lines and labels: nothing is drawn where nothing is known, and labels can be read."""

from datetime import UTC, datetime, timedelta

from hypothesis import example, given
from hypothesis import strategies as st

from incident_commander._core.ports import Series
from incident_commander._reporting.reports.document import Marker, Plot
from incident_commander._reporting.reports.drawing import Label, Stroke, lay_out_plot

START = datetime(2026, 3, 3, 12, tzinfo=UTC)


def plot(values: list[float | None], unit: str = "", *markers: Marker) -> Plot:
    points = [(START.timestamp() + 15 * n, value) for n, value in enumerate(values) if value is not None]
    return Plot("p", unit, [("a", Series({}, points))], START, START + timedelta(seconds=15 * len(values)), markers)


def test_a_gap_breaks_the_line() -> None:
    drawn = [part for part in lay_out_plot(plot([1, 2, 1, *[None] * 8, 2, 1, 2]), 500, 200) if isinstance(part, Stroke)]
    assert len([part for part in drawn if not part.role]) == 2


def test_labels_of_moments_that_are_close_stand_below_each_other() -> None:
    close = [Marker(START + timedelta(seconds=60 + n), name) for n, name in enumerate(("alert", "fix", "end"))]
    labels = [
        p
        for p in lay_out_plot(plot([1.0, 2.0] * 60, "", *close), 500, 200)
        if isinstance(p, Label) and p.role != "axis"
    ]
    assert len({label.y for label in labels}) == 3


@example([0.0, 5e-324], "")
@example([5e-324, 5e-324], "bytes")
@given(st.lists(st.floats(-1e12, 1e12), min_size=2, max_size=9), st.sampled_from(["", "bytes", "ratio", "pods"]))
def test_everything_is_inside_whatever_the_values_are(values: list[float], unit: str) -> None:
    for part in lay_out_plot(plot([*values], unit), 500, 200):
        points = part.points if isinstance(part, Stroke) else [(part.x, part.y)]
        assert all(-1 <= x <= 501 and -1 <= y <= 201 for x, y in points)
