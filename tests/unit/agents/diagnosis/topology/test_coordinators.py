"""Members that lost what a coordinator kept for them."""

import pytest

from tests.unit.agents.diagnosis.builders import container, log
from tests.unit.agents.diagnosis.shop import shop

READ_ONLY = "ERROR insert failed: code: 242, message: Table is in readonly mode"


@pytest.mark.parametrize(("volume", "object_"), [("", "Deployment/shop/keeper"), ("data", "Deployment/shop/db")])
def test_a_keeper_without_a_volume_is_what_has_to_be_changed(volume: str, object_: str) -> None:
    made = shop("clickhouse/clickhouse-server:25.8", 8123)
    kept = [{"name": "data", "persistentVolumeClaim": {"claimName": volume}}] if volume else []
    made.add("keeper", container("keeper", "clickhouse/clickhouse-keeper:25.8"), 9181, volumes=kept)
    made.logs.append(log(made.pods["orders"], *[READ_ONLY] * 9, container="orders"))
    top = made.diagnose().hypotheses[0]
    assert str(top.object) == object_
    assert "SYSTEM RESTORE REPLICA" in top.facts["remedy"]
    assert ("volumeClaimTemplates" in top.facts["remedy"]) is not bool(volume)
