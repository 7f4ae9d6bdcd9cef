"""The query for observed calls, evaluated by Prometheus's own engine on series in their documented form."""

import pytest

from incident_commander._facts.workloads.graph.telemetry import build_call_query
from tests.rules.test_namespace_queries import evaluated

_ISTIO = 'source_workload="web",source_workload_namespace="%s",destination_workload="db",'
_ISTIO += 'destination_workload_namespace="%s",reporter="source"'
_TRACED = 'client="web",client_k8s_namespace_name="%s",server="db",server_k8s_namespace_name="%s"'
SERIES = {
    "istio_requests_total": _ISTIO,
    "istio_tcp_sent_bytes_total": _ISTIO,
    "response_total": 'deployment="web",namespace="%s",dst_deployment="db",dst_namespace="%s",direction="outbound"',
    "hubble_http_requests_total": 'source_workload="web",source_namespace="%s",destination_workload="db",'
    'destination_namespace="%s"',
    "traces_service_graph_request_total": _TRACED,
}


@pytest.mark.parametrize("name", SERIES)
@pytest.mark.parametrize(("group", "expected"), [((), [1]), (("shop", "billing"), [1, 2])])
def test_only_the_namespaces_calls_within_its_group_are_read(name, group, expected, tmp_path):
    ends = (("shop", "shop"), ("shop", "billing"), ("shop", "secret"), ("secret", "shop"))
    given = {f"{name}{{{SERIES[name] % pair}}}": f"0+{60 * rate}x40" for rate, pair in enumerate(ends, 1)}
    assert sorted(evaluated(build_call_query("shop", group).promql, given, tmp_path)) == pytest.approx(expected)


def test_a_clients_own_metric_is_read_but_not_an_idle_call_or_a_queue(tmp_path):
    client, local = "http_client_request_duration_seconds_count", _TRACED % ("shop", "shop")
    given = {
        f'{client}{{namespace="shop",pod="web-1",server_address="ledger.billing"}}': "0+60x40",
        f'{client}{{namespace="shop",pod="web-1",server_address="retired"}}': "5+0x40",
        f'{client}{{namespace="secret",pod="web-1",server_address="db.shop"}}': "0+120x40",
        f'traces_service_graph_request_total{{{local},connection_type="messaging_system"}}': "0+180x40",
    }
    assert evaluated(build_call_query("shop").promql, given, tmp_path) == pytest.approx([1])
