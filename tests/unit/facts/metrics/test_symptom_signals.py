"""What an expression measures, and whose series it may read."""

import re

import pytest

from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.metrics.symptoms.signals import derive_signal, iter_conditions
from incident_commander._facts.metrics.symptoms.tenancy import Tenant, iter_confined
from incident_commander._facts.promql.syntax import Matcher, parse


@pytest.mark.parametrize(
    ("expression", "is_service_level"),
    [
        ("rate(cache_hits_total[5m]) / rate(cache_gets_total[5m]) < 0.8", False),
        ('rate(lookups_total{result="miss"}[5m]) > 9', False),
        ("rate(process_cpu_seconds_total[5m]) / rate(calls_total[5m]) > 0.1", False),
        ("rate(batch_size_sum[5m]) / rate(batch_size_count[5m]) > 50", False),
        ("oldest_message_age_seconds > 60", False),
        ('rate(http_hits_total{code=~"5.."}[5m]) > 1', True),
        ("rate(a_errors_total[5m]) / rate(b_total[5m]) > 0.1", True),
        ("age_check_duration_seconds > 1", True),
    ],
)
def test_internal_state_is_neither_errors_nor_latency(expression, is_service_level):
    (condition,) = iter_conditions(parse(expression))
    assert derive_signal(condition).quantity.is_service_level is is_service_level


def test_a_backend_of_a_namespace_with_a_longer_name_is_not_read():
    service, other = {"metadata": {"namespace": "shop", "name": "api"}}, {"metadata": {"name": "shop-api"}}
    tenant = Tenant.of("shop", [service], [other])
    assert tenant.owns(Matcher("service", "=", "shop-api-80@kubernetes"))
    assert not tenant.owns(Matcher("service", "=", "shop-api-web-80@kubernetes"))


@pytest.mark.parametrize(
    ("expression", "quantity"),
    [
        ("R(jobs_total) / rate(jobs_total[5m] offset 1d) > 3", "Gauge"),
        ('R(x{code="500"}) / rate(x{code="500"}[5m] offset 1h) > 3', "Gauge"),
        ("R(jobs_total) / rate(jobs_total[1h]) < 0.5", "Gauge"),
        ("R(job_errors_total) / avg_over_time(R(jobs_total)[1d:]) > 1", "Gauge"),
        ("R(queries_total) / R(pages_total) > 9", "Gauge"),
        ('R(x{method="POST"}) / R(x) > 0.5', "Gauge"),
        ('R(x{country_code="NZ"}) / R(x) > 0.5', "Gauge"),
        ('R(x{code=~"3.."}) / R(x) > 0.5', "Gauge"),
        ('R(x{code=~"5.."}) / R(x{code=~"2.."}) > 0.5', "Gauge"),
        ('R(job_errors_total{type="timeout"}) / R(job_errors_total) > 0.5', "Gauge"),
        ("R(basket_items_sum) / R(basket_items_count) > 9", "Gauge"),
        ("R(db_seconds_sum) / R(page_seconds_sum) > 0.5", "Gauge"),
        ('R(basket_items_bucket{le="3"}) / R(basket_items_count) < 0.5', "Gauge"),
        ("histogram_quantile(0.9, R(a_seconds_bucket)) / histogram_quantile(0.5, R(a_seconds_bucket)) > 3", "Gauge"),
        ('sum(R(x{code="200"})) > 900', "Rate"),
        ("sum by (job) (100 * R(jobs_failed_total) / R(jobs_completed_total)) > 5", "ErrorRatio"),
        ("R(jobs_failed_total) / (R(jobs_failed_total) + R(jobs_ok_total)) > 0.1", "ErrorRatio"),
        ('(R(x) - R(x{state="ok"})) / R(x) > 0.1', "ErrorRatio"),
        ('R(x{code!~"[23].."}) / R(x{code!~"4.."}) > 0.1', "ErrorRatio"),
        ('R(x{rc=~"(4|5).."}) / R(x{rc=~"2..|4..|5.."}) > 0.1', "ErrorRatio"),
        ('R(x{code!~"5.."}) / R(x) < 0.9', "ErrorRatio"),
        ('R(x{grpc_code!="OK"}) / R(x) > 0.1', "ErrorRatio"),
        ('R(x{exception!="None"}) / R(x) > 0.1', "ErrorRatio"),
        ('R(x{error_type!=""}) / R(x) > 0.1', "ErrorRatio"),
        ('R(x{success="false"}) / R(x) > 0.1', "ErrorRatio"),
        ("sum_over_time(probe_success[5m]) / count_over_time(probe_success[5m]) < 0.9", "ErrorRatio"),
        ('R({"rpc.calls", "status.code"="500"}) / R({"rpc.calls"}) > 0.1', "ErrorRatio"),
        ('histogram_count(R(a_seconds{code="500"})) / histogram_count(R(a_seconds)) > 0.1', "ErrorRatio"),
        ("histogram_sum(R(a_seconds)) / histogram_count(R(a_seconds)) > 1", "Latency"),
        ("max(histogram_avg(R(a_seconds))) > 1", "Latency"),
        ("sum(R(a_seconds_sum) / R(a_seconds_count)) > 1", "Latency"),
        ("R(handler_seconds_total) / R(calls_total) > 1", "Latency"),
        ("histogram_fraction(0, 0.2, R(a_seconds)) < 0.9", "SlowRatio"),
        ('(R(a_seconds_count) - R(a_seconds_bucket{le="1"})) / R(a_seconds_count) > 0.1', "SlowRatio"),
    ],
)
def test_only_a_share_of_failures_or_a_duration_describes_the_service(expression, quantity):
    node = parse(re.sub(r"R\((\w*(?:\{.*?\})?)\)", r"rate(\1[5m])", expression))
    (condition,) = iter_conditions(node)
    assert derive_signal(condition).quantity == quantity
    assert parse(tree.format_node(node)) == node


@pytest.mark.parametrize(
    ("chosen", "label", "value", "others", "is_read"),
    [
        ("vault", "service", "vault", {}, False),
        ("vault.bank", "instance", "http://vault.bank/", {"namespace": "monitoring"}, False),
        ("vault.bank.svc", "instance", "vault.bank.svc:80", {}, False),
        ("10.0.0.7", "instance", "10.0.0.7:80", {}, False),
        ("a.example", "host", "a.example", {"namespace": "bank"}, False),
        ("a.example", "host", "a.example", {"k8s_namespace_name": "bank"}, False),
        ("a.example", "host", "a.example", {"namespace": "ingress", "exported_namespace": "bank"}, False),
        ("vault", "service", "shop-vault-sync", {"namespace": "bank"}, False),
        ("vault", "queue", "shop_vault_in", {"namespace": "bank"}, False),
        ("a.example", "host", "a.example", {"namespace": "edge", "exported_namespace": "shop"}, True),
        ("a.example", "instance", "https://a.example/", {"namespace": "monitoring"}, True),
        ("vault", "proxy", "shop_vault_80", {"namespace": "edge"}, True),
        ("vault", "envoy_cluster_name", "edge/cilium-gateway-public/shop_vault_80", {"namespace": "edge"}, True),
        ("vault", "envoy_cluster_name", "shop/vault/bank_vault_80", {"namespace": "edge"}, False),
        ("vault", "job", "shop/vault", {}, True),
        ("vault", "job", "other", {"k8s_namespace_name": "shop"}, True),
    ],
)
def test_a_chosen_name_unlocks_no_other_namespace(chosen, label, value, others, is_read):
    ingress = {"metadata": {"namespace": "shop", "name": chosen}, "spec": {"rules": [{"host": chosen}]}}
    tenant = Tenant.of("shop", [ingress], [{"metadata": {"name": "bank"}}])
    series = {"__name__": "x", label: value, **others}
    for rule, labels in (("x", {label: value}), (f'x{{{label}="{value}"}}', {})):
        readings = iter_confined(parse(rule), tenant, labels)
        assert any(all(m.matches(series) for m in reading.matchers) for reading in readings) is is_read
