"""Messages that pile up and replicas that are behind. The series are generated (see ``exporters``)."""

import pytest

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._core.ports import Series
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import NS, crash_looping, log, template, told
from tests.unit.agents.diagnosis.exporters import Load, cadvisor, counter, gauge
from tests.unit.agents.diagnosis.fleet import scaled_to_zero
from tests.unit.agents.diagnosis.shop import Shop, shop, tier

LAG = "kafka_consumergroup_lag"


def queued(levels: tuple[float, float], name: str = LAG, **labels: str) -> dict[str, list[Series]]:
    """As the broker's exporter, which is a workload of its own, says."""
    return {name: [gauge(levels, namespace=NS, pod="exporter-0", job="exporter", topic="paid", **labels)]}


def with_broker(kind: str = "kafka:3.9", port: int = 9092) -> Shop:
    made = shop(kind, port)
    made.add("exporter", tier("exporter", "kafka-exporter:1", 9308), 9308)
    return made


def test_a_backlog_that_grows_and_stays_is_the_brokers_though_its_exporter_tells_of_it() -> None:
    found = with_broker().diagnose(series=queued((10, 5000)))
    top = found.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.MESSAGE_QUEUE_BACKLOG, "Deployment/shop/db"), told(found)
    assert 60 < top.confidence < 80


@pytest.mark.parametrize("group", ["orders", "shop-orders-v2"])
def test_a_consumer_group_that_falls_behind_is_whose_name_it_has(group: str) -> None:
    found = with_broker().diagnose(series=queued((10, 5000), consumergroup=group))
    top = found.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.MESSAGE_QUEUE_BACKLOG, "Deployment/shop/orders"), told(found)


def test_a_consumer_that_crashes_is_why_its_group_falls_behind() -> None:
    made = with_broker()
    made.restarts("orders", **{k: crash_looping()[k] for k in ("state", "lastState")})
    found = made.diagnose(series=queued((10, 5000), consumergroup="orders"))
    causes = [h.cause for h in found.hypotheses]
    assert causes.index(Cause.CRASH_LOOP) < causes.index(Cause.MESSAGE_QUEUE_BACKLOG), told(found)


def test_a_cache_that_throws_entries_away_to_make_room_has_too_little_memory() -> None:
    made = shop("redis:7", 6379)
    evicted = counter((0.0, 400.0), namespace=NS, pod=made.pods["db"]["metadata"]["name"])
    top = made.diagnose(series={"redis_evicted_keys_total": [evicted]}).hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.CACHE_MEMORY_EXHAUSTED, "Deployment/shop/db")


def test_the_words_of_a_client_beside_the_figures_make_it_sure() -> None:
    made = with_broker()
    made.logs.append(log(made.pods["orders"], *["ERROR produce: Local: Queue full"] * 8, container="orders"))
    found = made.diagnose(series=queued((10, 5000)))
    assert found.hypotheses[0].cause is Cause.MESSAGE_QUEUE_BACKLOG
    assert found.hypotheses[0].confidence >= 80, told(found)


def test_a_consumer_that_crashes_is_why_messages_wait() -> None:
    made = with_broker()
    made.restarts("orders", **{k: crash_looping()[k] for k in ("state", "lastState")})
    found = made.diagnose(series=queued((10, 5000)))
    causes = [h.cause for h in found.hypotheses]
    assert causes.index(Cause.CRASH_LOOP) < causes.index(Cause.MESSAGE_QUEUE_BACKLOG), told(found)


@pytest.mark.parametrize(("age", "blamed"), [(300, "orders"), (1500, "db")])
def test_the_client_that_was_rolled_out_just_before_is_why_messages_wait(age: float, blamed: str) -> None:
    made = with_broker()
    older = template("orders", tier("orders", "registry.example.com/orders:1", 8080, DB_HOST="db", DB_PORT="9092"))
    made.release("orders", age, template=older)
    top = made.diagnose(series=queued((10, 5000))).hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.MESSAGE_QUEUE_BACKLOG, f"Deployment/shop/{blamed}")


@pytest.mark.parametrize("levels", [(10, 40), (4000, 5000)], ids=["few", "as always"])
def test_a_queue_that_holds_little_or_no_more_than_before_is_none(levels: tuple[float, float]) -> None:
    found = with_broker().diagnose(series=queued(levels))
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)


def test_a_backlog_that_is_worked_off_is_none() -> None:
    whole = queued((10, 5000))[LAG][0]
    done = [(t, v if n < 35 else 20.0) for n, (t, v) in enumerate(whole.points)]
    found = with_broker().diagnose(series={LAG: [Series(whole.labels, tuple(done))]})
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)


@pytest.mark.parametrize(
    ("image", "port", "name"),
    [
        ("postgres:17", 5432, "pg_replication_lag_seconds"),
        ("mysql:8.4", 3306, "mysql_slave_status_seconds_behind_master"),
    ],
)
def test_a_replica_that_is_minutes_behind_is_named(image: str, port: int, name: str) -> None:
    made = shop(image, port)
    lag = gauge((0.5, 240), namespace=NS, pod=made.pods["db"]["metadata"]["name"])
    top = made.diagnose(series={name: [lag]}).hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.REPLICATION_LAG, "Deployment/shop/db")


def test_scaling_the_consumer_to_zero_stands_above_the_backlog() -> None:
    made = with_broker()
    scaled_to_zero(made, "orders")
    made.logs.append(log(made.pods["web"], *["connect to orders:8080: connection refused"] * 8, container="web"))
    found = made.diagnose(series=queued((10, 5000)))
    causes = [h.cause for h in found.hypotheses]
    assert Cause.SCALED_TO_ZERO in causes, told(found)
    assert causes.index(Cause.SCALED_TO_ZERO) < causes.index(Cause.MESSAGE_QUEUE_BACKLOG), told(found)


def test_a_consumer_that_is_scaled_to_zero_is_the_cause_though_nobody_calls_it() -> None:
    made = with_broker()
    scaled_to_zero(made, "orders")
    made.deployments["web"]["spec"]["template"]["spec"]["containers"][0]["env"] = []
    made.pods["web"]["spec"]["containers"][0]["env"] = []
    top = made.diagnose(series=queued((10, 5000))).hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.SCALED_TO_ZERO, "Deployment/shop/orders")


def test_a_cache_without_room_is_why_its_callers_work_more() -> None:
    made = shop("redis:7", 6379)
    pods = {name: pod["metadata"]["name"] for name, pod in made.pods.items()}
    busy = cadvisor("orders", Load(pods["orders"], cpu=(0.05, 0.9), throttled=(0.0, 0.6)))
    evicted = {"redis_evicted_keys_total": [counter((0.0, 400.0), namespace=NS, pod=pods["db"])]}
    found = made.diagnose(series=busy | evicted)
    assert found.hypotheses[0].cause is Cause.CACHE_MEMORY_EXHAUSTED, told(found)
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses[1:]), told(found)


def test_a_replica_far_behind_is_why_who_reads_from_it_is_slow() -> None:
    made = shop("mysql:8", 3306)
    behind = gauge((0.0, 900.0), namespace=NS, pod=made.pods["db"]["metadata"]["name"])
    late = gauge((20.0, 900.0), namespace=NS, pod=made.pods["orders"]["metadata"]["name"])
    found = made.diagnose(
        series={"mysql_slave_status_seconds_behind_master": [behind], "request_duration_milliseconds": [late]}
    )
    assert found.hypotheses[0].cause is Cause.REPLICATION_LAG, told(found)
    assert Cause.NETWORK_LATENCY in [h.cause for h in found.hypotheses], told(found)


def test_who_works_off_a_queue_is_known_by_what_it_measures_of_it() -> None:
    age = {"worker_message_age_seconds": [gauge((1.0, 1.0), queue="parcels", service_name="orders")]}
    found = with_broker().diagnose(series=queued((10, 5000), queue="parcels") | age)
    top = found.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.MESSAGE_QUEUE_BACKLOG, "Deployment/shop/orders"), told(found)


def test_a_check_of_the_lag_that_went_well_is_no_complaint() -> None:
    made = with_broker()
    made.logs.append(log(made.pods["orders"], *["INFO consumer lag check ok (56)"] * 8, container="orders"))
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in made.diagnose().hypotheses)
    made.logs[-1] = log(made.pods["orders"], *["WARN consumer lag is 5600"] * 8, container="orders")
    assert made.diagnose().hypotheses[0].cause is Cause.MESSAGE_QUEUE_BACKLOG


def test_an_exporter_beside_a_store_is_known_by_its_address() -> None:
    made = shop("redis:7", 6379)
    made.pods["db"]["status"]["podIP"] = "10.0.3.7"
    evicted = gauge((0.0, 400.0), instance="10.0.3.7:9121")
    top = made.diagnose(series={"instance:redis_evicted_keys:rate5m": [evicted]}).hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.CACHE_MEMORY_EXHAUSTED, "Deployment/shop/db")
