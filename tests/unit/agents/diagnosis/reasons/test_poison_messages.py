"""A worker that ends at the same piece of work at each start is told to put that aside."""

import pytest

from tests.unit.agents.diagnosis.builders import crash_looping, log
from tests.unit.agents.diagnosis.shop import shop

ENDS = "ZeroDivisionError: division by zero"


@pytest.mark.parametrize(
    ("lines", "poisoned"),
    [
        (("took message 4711", ENDS), True),
        (('{"msg": "received", "task_id": 52}', ENDS), True),
        (("took message 4711", "took message 4712", ENDS), False),
        (("took message 1", ENDS), False),
        (("installing workflow-job 1145.v7", ENDS), False),
        (("took message 4711", "dial tcp 203.0.113.9:443: i/o timeout"), False),
    ],
    ids=["prose", "JSON", "one went well", "its own count", "a version", "somebody else fails"],
)
def test_its_log_names_one_piece_of_work_alone(lines, poisoned):
    made = shop()
    made.restarts("web")
    made.pods["web"]["status"]["containerStatuses"] = [crash_looping()]
    made.logs = [log(made.pods["web"], *lines, previous=True)]
    assert ("dead-letter" in made.diagnose().hypotheses[0].facts.get("remedy", "")) is poisoned
