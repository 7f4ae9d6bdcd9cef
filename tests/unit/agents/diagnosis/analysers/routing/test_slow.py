"""A dependency that is ready and does not answer in time."""

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import log, merged
from tests.unit.agents.diagnosis.shop import Shop, shop

LATE = 'quote failed err="rpc error: code = DeadlineExceeded desc = context deadline exceeded" target="orders:8080"'


def scaled_out(*, second: int) -> Shop:
    """``second``: lines that the second pod of orders has written since it began."""
    made = shop()
    made.pods["more"] = merged(made.pods["orders"], {"metadata": {"name": "orders-6d4b75cb6d-more1", "uid": "u-more"}})
    made.endpoints["orders"] = (True, True)
    for name, lines in (("orders", 60), ("more", second)):
        said = ["listening on :8080", *(f"finished call {number}" for number in range(lines))]
        made.logs.append(log(made.pods[name], *said, container="orders"))
    made.logs.append(log(made.pods["web"], "up", *[LATE] * 6, container="web"))
    return made


def test_more_pods_do_not_help_where_one_connection_carries_all_calls() -> None:
    top = scaled_out(second=1).diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.DEPENDENCY_SLOW, "Deployment/shop/orders")
    assert "all calls go to one pod (orders-6d4b75cb6d-abcde)" in top.summary
    assert "round_robin" in top.facts["remedy"]


def test_where_all_work_it_is_something_else() -> None:
    assert not any("all calls go to one pod" in one.summary for one in scaled_out(second=50).diagnose().hypotheses)
