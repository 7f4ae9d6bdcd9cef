"""The simulator's cron matching and the freeze guard's are independent, and must agree."""

import random
from datetime import timedelta

import pytest

from incident_commander._fixes.guards import cron
from incident_rehearsal._simulator.clock import EPOCH
from incident_rehearsal._simulator.schedules import is_scheduled

FIELDS = ("* */2 5/3 0-40/4,59", "* 8-20 */2", "* */2 1-15 31", "* JAN-aug 2,12", "* mon-fri 0 5-7 */2 sun")


def test_both_implementations_agree():
    rng = random.Random(1)
    for _ in range(1000):
        schedule = " ".join(rng.choice(field.split()) for field in FIELDS)
        at = EPOCH + timedelta(minutes=rng.randrange(600_000))
        assert is_scheduled(schedule, at) == cron.parse(schedule).matches(at), (schedule, at)


@pytest.mark.parametrize("field", ["60", "9-1", "1-", ""])
def test_an_invalid_field_is_rejected(field):
    with pytest.raises(ValueError, match="invalid cron field"):
        is_scheduled(f"0,{field} * * * *", EPOCH)
