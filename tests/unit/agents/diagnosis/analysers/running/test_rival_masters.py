"""Which pods of a Redis say that they are master."""

import pytest

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import is_healthy, log, merged
from tests.unit.agents.diagnosis.shop import Shop, shop


def redis(*roles: str, has_sentinel: bool = True) -> Shop:
    made = shop("redis:7.4", 6379)
    for number, role in enumerate(roles):
        name = f"db-{number}"
        made.pods[name] = merged(made.pods["db"], {"metadata": {"name": f"db-6d4b75cb6d-{number}", "uid": name}})
        said = [f"1:{role} 03 Mar 2026 11:5{minute}:21.664 * Background saving terminated" for minute in range(5)]
        made.logs.append(log(made.pods[name], *said, container="db"))
        if has_sentinel:
            watched = "1:X 03 Mar 2026 11:00:10.687 # +monitor master cache 10.42.0.19 6379 quorum 2"
            made.logs.append(log(made.pods[name], watched, container="sentinel"))
    del made.pods["db"]
    made.endpoints["db"] = (True,) * len(roles)
    return made


def test_two_of_them_are_one_too_many() -> None:
    top = redis("M", "S", "M").diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.APPLICATION_ERROR, "Deployment/shop/db")
    assert "db-6d4b75cb6d-0 and db-6d4b75cb6d-2 of Deployment/shop/db are both master" in top.summary


@pytest.mark.parametrize(
    "made", [redis("M", "S", "S"), redis("M", "M", "S", has_sentinel=False)], ids=["one", "a cluster"]
)
def test_one_or_the_shards_of_a_cluster_are_well(made: Shop) -> None:
    assert is_healthy(made.diagnose())
