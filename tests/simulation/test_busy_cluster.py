"""In a cluster where something is usually failing, one coincidence stops no rollback. A shared slowdown still does."""

from bench.busy_cluster import Cluster, Outage


async def test_a_peer_whose_slowdown_has_only_a_suspected_cause_counts():
    cluster = Cluster(1)
    await cluster.run([Outage(900, "latency", "harmless"), Outage(900, "latency")])
    assert cluster.results == {("harmless", "latency", "AwaitingApproval"): 1}


async def test_a_coincidence_stops_a_rollback_only_until_failures_are_usual():
    background = [Outage(at, "errors", is_background=True) for at in (700, 820, 940, 1060, 1180, 1440)]
    releases = [Outage(700, "errors", "bad"), Outage(1440, "errors", "bad")]
    slowdown = [Outage(1700, "latency", "harmless"), Outage(1700, "latency")]
    cluster = Cluster(1)
    await cluster.run([*background, *releases, *slowdown])
    assert list(cluster.results) == [
        ("bad", "errors", "AwaitingApproval"),
        ("bad", "errors", "rolled back"),
        ("harmless", "latency", "AwaitingApproval"),
    ]
