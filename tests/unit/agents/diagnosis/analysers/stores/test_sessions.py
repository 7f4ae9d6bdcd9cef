"""A database without a connection left, and an exporter that tells who has them."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.relevance import assess_relevance
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import NOW, deployment, incident, log, series
from tests.unit.agents.diagnosis.shop import shop, tier

REFUSED = "ERROR connection failed: FATAL:  sorry, too many clients already"
OPEN = "idle in transaction"


def seen(values=(40, 70, 90), *, name="database_sessions", second_database=False, until=0, limit=0, **labels):
    """Without logs where a ``limit`` is measured."""
    made = shop("postgres:17", 5432)
    made.add("sales-reports", tier("reports", "registry.example.com/reports:1", 8080, DB_HOST="db"), 8080)
    if second_database:
        made.add("archive", tier("db", "postgres:17", 5432), 5432)
    if not limit:
        made.logs.append(log(made.pods["orders"], *[REFUSED] * 20, container="orders"))
    where = {"pod": labels.pop("pod", made.pods["db"]["metadata"]["name"]), "until": until}
    held = series(name, values, **{"application_name": "sales-reports", "state": OPEN} | labels, **where)
    rest = series(name, [8, 8, 8], application_name="orders", state="idle", **where)
    most = series(name, [limit] * 3, **where)
    found = made.evidence(series={name: [*held.series, *rest.series, *most.series]})
    return replace(found, target=build_target_ref(made.deployments["orders"])) if not limit else found


def verdict(**told):
    top = diagnose(seen(**told), incident(), NOW).hypotheses[0]
    assert top.cause is Cause.DATABASE_CONNECTIONS_EXHAUSTED
    return top


@pytest.mark.parametrize(
    "told",
    [
        {},
        {"name": "pg_stat_activity_count"},
        {"name": "cnpg_backends_total"},
        {"application_name": "", "usename": "sales_reports"},
        {"pod": "exporter-0"},
        {"state": f"{OPEN} (aborted)"},
    ],
    ids=str,
)
def test_who_keeps_most_sessions_in_transactions_is_to_be_restarted(told):
    top = verdict(**told)
    assert (top.object.name, top.facts["leaks"]) == ("sales-reports", "true")
    assert top.summary.startswith("Deployment/shop/sales-reports holds 90 of 98 sessions")


@pytest.mark.parametrize(
    "told", [{"state": "idle"}, {"state": "active"}, {"values": (90, 40, 90)}, {"values": (0, 0, 90)}], ids=str
)
def test_who_works_with_them_is_named_and_no_leak(told):
    top = verdict(**told)
    assert top.object.name == "sales-reports"
    assert "leaks" not in top.facts


@pytest.mark.parametrize(
    "told",
    [
        {"values": (6, 7, 8)},
        {"application_name": "psql", "usename": "sales_reports"},
        {"pod": "exporter-0", "second_database": True},
        {"until": 7200},
    ],
    ids=["not most", "a person with its password", "perhaps of another database", "long ago"],
)
def test_nobody_is_named_in_doubt(told):
    assert verdict(**told).object.name == "db"


def test_a_leak_is_seen_without_logs_once_the_database_is_nearly_full():
    assert verdict(limit=120).facts["leaks"] == "true"
    for calm in (seen(limit=130), seen(limit=100, state="idle")):
        assert all(
            h.cause is not Cause.DATABASE_CONNECTIONS_EXHAUSTED for h in diagnose(calm, incident(), NOW).hypotheses
        )


@pytest.mark.parametrize(("told", "concerned"), [({}, True), ({"state": "idle"}, False), ({"until": 600}, False)])
def test_who_is_well_and_shares_a_database_is_a_bystander_unless_it_leaks(told, concerned):
    assert assess_relevance(seen(**told), build_target_ref(deployment("sales-reports"))).relevant is concerned


@pytest.mark.parametrize(
    ("image", "port", "error"),
    [("mysql:8", 3306, "ERROR 1040 (HY000): Too many connections"), ("postgres:17", 5432, REFUSED)],
)
def test_a_client_of_another_database_is_not_suspected(image, port, error):
    made = shop(image, port)
    made.add("etl", tier("etl", "registry.example.com/etl:1", 8080, DB_HOST="warehouse.example.com"), 8080)
    made.logs.append(log(made.pods["orders"], *[error] * 20, container="orders"))
    sessions = series("database_sessions", [9, 9, 9], application_name="etl", state=OPEN, pod="exporter-0")
    evidence = made.evidence(series={"database_sessions": sessions.series})
    top = diagnose(replace(evidence, target=build_target_ref(made.deployments["orders"])), incident(), NOW).hypotheses[
        0
    ]
    assert top.cause is Cause.DATABASE_CONNECTIONS_EXHAUSTED
    assert top.object.name != "etl"
