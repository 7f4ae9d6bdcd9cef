"""Labels answer the same whether or not they were asked before, and as PromQL's grouping and matching want them."""

from hypothesis import given
from hypothesis import strategies as st

from incident_rehearsal._simulator.prometheus.labels import LabelSet

NAMES = st.sampled_from(["__name__", "pod", "namespace", "container", "job"])


@given(st.dictionaries(NAMES, st.text(max_size=3)), st.lists(NAMES, unique=True).map(tuple))
def test_a_part_has_the_named_labels_or_all_others_but_the_name(labels: dict[str, str], names: tuple[str, ...]) -> None:
    found = LabelSet(labels.items())
    for _ in range(2):
        assert found.part(names, on=True) == {k: v for k, v in labels.items() if k in names}
        assert found.part(names, on=False) == {k: v for k, v in labels.items() if k not in (*names, "__name__")}
        assert found.unnamed == {k: v for k, v in labels.items() if k != "__name__"}
        assert found.pairs == tuple(sorted(labels.items()))
    assert found == labels


def test_equal_labels_are_told_apart_by_nothing() -> None:
    one, other = LabelSet([("pod", "a"), ("job", "b")]), LabelSet([("job", "b"), ("pod", "a")])
    assert one.pairs == other.pairs
    assert one.part((), on=True).pairs == ()
