"""How a series looks."""

from hypothesis import given
from hypothesis import strategies as st

from incident_commander._facts.metrics.series import plot, render_sparkline


def series(*values: float) -> list[tuple[float, float]]:
    return [(n * 30.0, value) for n, value in enumerate(values)]


def test_a_sparkline_shows_height_and_leaves_gaps_blank() -> None:
    line = render_sparkline([(0.0, 0.0), (10.0, 5.0), (90.0, 10.0), (100.0, 0.0)], width=10)
    assert line == "▁▅       █"
    assert (
        render_sparkline([(0.0, 0.0), (10.0, 5.0), (90.0, 10.0), (100.0, 0.0)], width=10, ascii_only=True)
        == "_=       #"
    )
    assert render_sparkline([]) == ""


def test_a_plot_has_its_bounds_times_and_a_mark() -> None:
    lines = plot(series(1.0, 1.0, 1.0, 9.0), unit="cores", at=90.0, width=60)
    assert lines[0].startswith("1 ▁")
    assert lines[0].endswith("█ 9 cores")
    assert "00:00:00Z" in lines[1]
    assert "^" in lines[1]


def test_a_plot_shows_when_something_was_changed() -> None:
    points = series(*([1.0] * 10), *([9.0] * 10))
    _, _, marks = plot(points, changed=[270.0, 9999.0])
    rises = plot(points)[0].index("█")
    assert marks.count("=") == 1
    assert rises - marks.index("=") in (0, 1)
    assert len(plot(points, changed=[9999.0])) == 2


@given(
    st.lists(st.tuples(st.floats(0, 1e9), st.floats(allow_nan=True, allow_infinity=True)), max_size=40),
    st.integers(30, 120),
    st.booleans(),
)
def test_whatever_the_points_a_plot_is_not_wider_than_asked(
    points: list[tuple[float, float]], width: int, ascii_only: bool
) -> None:
    for line in plot(points, unit="B", width=width, ascii_only=ascii_only):
        assert len(line) <= width
        assert not ascii_only or line.isascii()
