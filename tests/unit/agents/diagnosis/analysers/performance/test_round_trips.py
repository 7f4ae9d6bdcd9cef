"""Where packets are lost or held up, by those who measure just that: node_exporter's segments, and probes."""

import pytest

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Diagnosis
from tests.unit.agents.diagnosis.builders import NS, log, node, told
from tests.unit.agents.diagnosis.exporters import Levels, Recorded, counter, gauge
from tests.unit.agents.diagnosis.shop import Shop, shop

WORST = 2


def placed() -> Shop:
    """Five nodes with addresses, each with a node-exporter of a DaemonSet that is called as the scraping job is."""
    made = shop()
    made.nodes = [node(f"node-{letter}") for letter in "abcde"]
    for n, one in enumerate(made.nodes):
        one["status"]["addresses"] = [{"type": "InternalIP", "address": f"10.0.0.{n}"}]
    exporter = {"apiVersion": "apps/v1", "kind": "DaemonSet", "spec": {}, "status": {}}
    made.more.append(exporter | {"metadata": {"name": "node-exporter", "namespace": "monitoring", "uid": "u-exporter"}})
    return made


def segments(again: dict[int, Levels]) -> Recorded:
    """Of a thousand segments per second those that are sent again, by node."""
    labels = [{"instance": f"10.0.0.{n}:9100", "job": "node-exporter", "namespace": "monitoring"} for n in range(5)]
    return {
        "node_netstat_Tcp_OutSegs": [counter((1000, 1000), **of) for of in labels],
        "node_netstat_Tcp_RetransSegs": [counter(again.get(n, (0.4, 0.6)), **of) for n, of in enumerate(labels)],
    }


def top(found: Diagnosis) -> tuple[Cause, str, bool]:
    best = found.hypotheses[0]
    return best.cause, best.object.name if best.object is not None else "", best.confidence >= 80


def test_a_node_that_sends_much_more_again_than_all_others_loses_packets_whoever_is_slow() -> None:
    found = placed().diagnose(series=segments({WORST: (0.4, 70), 1: (0.4, 5)}))
    assert top(found) == (Cause.PACKET_LOSS, "node-c", True), told(found)


@pytest.mark.parametrize("again", [{WORST: (0.4, 5)}, dict.fromkeys(range(5), (0.4, 70))])
def test_a_little_or_the_same_everywhere_names_nobody(again: dict[int, Levels]) -> None:
    found = placed().diagnose(series=segments(again))
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)


def test_a_node_that_answers_pings_late_is_held_up() -> None:
    series = [gauge((0.0004, 0.04 if n == WORST else 0.0004), instance=f"10.0.0.{n}", phase="rtt") for n in range(5)]
    found = placed().diagnose(series={"probe_icmp_duration_seconds": series})
    assert top(found) == (Cause.NETWORK_LATENCY, "node-c", True), told(found)


def test_so_is_a_workload_to_which_a_connection_alone_takes_long() -> None:
    series = [gauge((0.001, 0.1), instance=f"db.{NS}:3306"), gauge((0.001, 0.001), instance=f"orders.{NS}:8080")]
    found = placed().diagnose(series={"probe_duration_seconds": series})
    assert top(found) == (Cause.NETWORK_LATENCY, "db", True), told(found)


def test_what_programs_say_of_why_they_fail_explains_who_is_late() -> None:
    made = placed()
    said = "SSLError: certificate verify failed: certificate has expired (_ssl.c:992)"
    made.logs.append(log(made.pods["web"], *[said] * 20, container="web"))
    late = gauge((20, 900), namespace=NS, pod=made.pods["web"]["metadata"]["name"])
    found = made.diagnose(series={"request_latency_milliseconds": [late]})
    assert top(found)[:2] == (Cause.TLS_CERTIFICATE_INVALID, "web"), told(found)
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses[1:]), told(found)


def test_somebody_outside_who_is_late_is_no_effect_of_the_network_inside() -> None:
    made = placed()
    said = 'error: Get "https://api.partner.com/rates": context deadline exceeded (Client.Timeout exceeded)'
    made.logs.append(log(made.pods["web"], *[said] * 40, container="web"))
    late = gauge((20, 3000), namespace=NS, pod=made.pods["web"]["metadata"]["name"])
    found = made.diagnose(series={"request_latency_milliseconds": [late]})
    best = found.hypotheses[0]
    assert (best.cause, best.facts["dependency"]) == (Cause.DEPENDENCY_SLOW, "api.partner.com"), told(found)


def test_segments_that_are_counted_on_the_only_node_say_nothing() -> None:
    made = shop()
    made.nodes = [node("node-a")]
    series = {"node_tcp_retransmissions": [gauge((1, 9), node="node-a")]}
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in made.diagnose(series=series).hypotheses)


def test_on_a_node_without_a_free_processor_the_network_is_only_suspected() -> None:
    made = shop()
    late = [gauge((20, 900), namespace=NS, pod=made.pods["web"]["metadata"]["name"])]
    busy = [gauge((97, 97), node=name) for name in ("node-a", "node-b")]
    free = made.diagnose(series={"request_latency_milliseconds": late}).hypotheses[0]
    full = made.diagnose(series={"request_latency_milliseconds": late, "node_cpu_percent": busy})
    assert free.cause is Cause.NETWORK_LATENCY
    assert free.confidence >= CONFIDENCE_THRESHOLD > max(h.confidence for h in full.hypotheses), told(full)
