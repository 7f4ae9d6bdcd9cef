"""A caller waits for its dependency's Incident, even if the caller's alert arrives first."""

from incident_commander._core.consensus.envelope import read_unverified
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.names import statement_annotation
from incident_rehearsal._simulator.objects import kube_time
from tests.simulation.test_blast_radius import Shop


def open_incident(shop, name, **overrides):
    alert = {
        "fingerprint": name,
        "status": "firing",
        "labels": {"alertname": "HighErrorRate"},
        "startsAt": kube_time(shop.world.clock.now()),
    }
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "namespace": "shop", "name": name}
    spec = {"alerts": [alert | overrides], "targetRef": target, "severity": "Critical"}
    shop.world.apply(kinds.INCIDENT, "shop", {"metadata": {"name": name}, "spec": spec})


async def test_a_caller_diagnosed_first_waits_and_is_diagnosed_again_later():
    shop = Shop()
    shop.deploy("db")
    shop.deploy("web", env={"DB_HOST": "db"})
    await shop.wait(60)
    open_incident(shop, "web")
    await shop.wait(2)
    assert shop.incident().status.phase is Phase.DIAGNOSING
    open_incident(shop, "db")
    await shop.wait(300)
    assert shop.incident("db").status.phase is Phase.ESCALATED
    assert shop.incident().status.phase is Phase.PENDING
    assert shop.incident().status.cascade.incident == "shop/db"

    resumed_at = shop.world.clock.now()
    shop.world.api.delete(kinds.INCIDENT, "shop", "db")
    assert (await shop.result()).phase is Phase.ESCALATED
    diagnosis = read_unverified(shop.incident().metadata.annotations[statement_annotation("diagnosis")])
    assert diagnosis.issued_at >= resumed_at.replace(microsecond=0)


async def test_an_outage_does_not_wait_for_an_early_warning_about_its_dependency():
    shop = Shop()
    shop.deploy("db")
    shop.deploy("web", env={"DB_HOST": "db"})
    await shop.wait(60)
    url = "/graph?g0.expr=predict_linear(pg_database_size_bytes[1h],86400)>1e9"
    open_incident(shop, "db", labels={"alertname": "DatabaseGrowth", "namespace": "shop"}, generatorURL=url)
    open_incident(shop, "web")
    await shop.wait(300)
    assert shop.incident().status.phase is Phase.ESCALATED
