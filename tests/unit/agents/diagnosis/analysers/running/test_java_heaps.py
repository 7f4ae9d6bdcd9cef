"""The size of a heap, as the JVM says it in two ways."""

import pytest

from incident_agents._diagnosis.analysers.running.java_heaps import find_max_heap
from incident_agents._diagnosis.case import Case
from tests.unit.agents.diagnosis.builders import NOW, log
from tests.unit.agents.diagnosis.shop import shop


@pytest.mark.parametrize(
    ("line", "size"),
    [
        ("[0.011s][info][gc,init] Heap Max Capacity: 512M", 512 << 20),
        ("    Max. Heap Size (Estimated): 1.50G", 3 << 29),
        ("[0.011s][info][gc,init] Heap Initial Capacity: 512M", None),
    ],
)
def test_the_most_that_it_would_take_is_read(line: str, size: int | None) -> None:
    made = shop()
    pod = made.pods["web"]
    made.logs = [log(pod, line, container="web")]
    found = find_max_heap(Case(made.evidence(), None, NOW), pod, "web")
    assert (found and found[0]) == size
