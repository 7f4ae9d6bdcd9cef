"""What an expression measures, and whose series it may read."""

import pytest

from incident_commander.evidence._promql_syntax import Matcher, parse
from incident_commander.evidence._symptoms.signals import derive_signal, iter_conditions
from incident_commander.evidence._symptoms.tenancy import Tenant


@pytest.mark.parametrize(
    ("expression", "is_service_level"),
    [
        ("rate(cache_hits_total[5m]) / rate(cache_gets_total[5m]) < 0.8", False),
        ('rate(lookups_total{result="miss"}[5m]) > 9', False),
        ("rate(process_cpu_seconds_total[5m]) / rate(calls_total[5m]) > 0.1", False),
        ("rate(batch_size_sum[5m]) / rate(batch_size_count[5m]) > 50", False),
        ("oldest_message_age_seconds > 60", False),
        ('rate(http_hits_total{code=~"5.."}[5m]) > 1', True),
        ("rate(a_total[5m]) / rate(b_total[5m]) > 0.1", True),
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
