"""In a cluster where something is usually failing, one coincidence stops no rollback, unless the peer fails alike."""

from bench.busy_cluster import Cluster, Outage


async def test_a_peer_whose_slowdown_has_only_a_suspected_cause_counts():
    cluster = Cluster(1)
    await cluster.run([Outage(900, "latency", "harmless"), Outage(900, "latency")])
    assert cluster.results == {("harmless", "latency", "AwaitingApproval"): 1}


async def test_a_coincidence_stops_a_rollback_only_until_failures_are_usual():
    background = [Outage(at, "errors", is_background=True) for at in (700, 820, 940, 1060, 1180)]
    background.append(Outage(1440, "latency", is_background=True))
    releases = [Outage(700, "errors", "bad"), Outage(1440, "errors", "bad")]
    shared = [
        Outage(at, fault, release)
        for at, fault in ((1700, "latency"), (1960, "errors"))
        for release in ("harmless", "")
    ]
    cluster = Cluster(1)
    await cluster.run([*background, *releases, *shared])
    assert list(cluster.results) == [
        ("bad", "errors", "AwaitingApproval"),
        ("bad", "errors", "rolled back"),
        ("harmless", "latency", "AwaitingApproval"),
        ("harmless", "errors", "AwaitingApproval"),
    ]
