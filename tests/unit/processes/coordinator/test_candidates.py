"""What a nameless alert may be about: workloads of its namespace, or of all where it does not even name that."""

from incident_commander._core.ports import Object
from incident_commander._processes.coordinator.candidates import list_candidates
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.names import OPERATOR_NAMESPACE
from tests.unit.cli.stage import FakeCluster
from tests.unit.reporting.llm.ended import ended


def workload(kind: Kind, namespace: str, name: str) -> Object:
    return kind.body(metadata={"namespace": namespace, "name": name}, spec={})


async def test_they_are_those_that_exist_where_it_may_be() -> None:
    cluster = FakeCluster(
        workload(kinds.DEPLOYMENT, "shop", "cart"),
        workload(kinds.CRON_JOB, "shop", "report"),
        workload(kinds.STATEFUL_SET, "store", "db"),
    )
    here = ended()
    nowhere = here.model_copy(update={"metadata": here.metadata.model_copy(update={"namespace": OPERATOR_NAMESPACE})})
    found = [str(ref) for ref in await list_candidates(cluster, here, OPERATOR_NAMESPACE)]
    everywhere = [str(ref) for ref in await list_candidates(cluster, nowhere, OPERATOR_NAMESPACE)]
    assert found == ["CronJob/shop/report", "Deployment/shop/cart"]
    assert everywhere == ["CronJob/shop/report", "Deployment/shop/cart", "StatefulSet/store/db"]
