"""The expression in an alert's link. `make test-victoriametrics` gets the links from a real vmalert."""

import json
from types import SimpleNamespace

import pytest

from incident_commander._cli.checks.facts import Facts
from incident_commander._cli.checks.inputs import DoctorOptions
from incident_commander._cli.checks.monitoring import add_monitoring_facts
from incident_commander._cli.checks.monitoring_checks import check_alert_links
from incident_commander._facts.promql.alert_expression import get_expression
from tests.unit.cli.stage import NOW, FakeCluster


@pytest.mark.parametrize(
    ("query", "expression"),
    [
        ('left={"queries":[{"expr":%22a+%2B+b%22}]}', "a + b"),
        ('orgId=1&left=["now-1h","now","vm",{"expr":"up"},{"mode":"Metrics"}]', "up"),
        ('panes={"x":{"queries":[{"expr":"up","datasource":"vm"}]}}', "up"),
        ('left={"queries":[{"expr":"a"},{"expr":"b"}]}', ""),
        ('left={"queries":[{"expr":"{}","datasource":{"type":"loki"}}]}', ""),
        ('left={"queries":[{"expr":"up', ""),
        ("left=7", ""),
        ("panes=[]", ""),
    ],
)
def test_grafana_links(query, expression):
    assert get_expression(f"/explore?{query}") == expression


async def check_links(link):
    async def get(url, login=None):
        alerts = [{"labels": {"alertname": "Backlog"}, "generatorURL": link}]
        body = alerts if url.endswith("/alerts") else {"config": {"original": "route: {}"}}
        return SimpleNamespace(status=200, body=json.dumps(body))

    options = DoctorOptions("ops", alertmanager_url="http://alertmanager")
    facts = await add_monitoring_facts(Facts(NOW, "ops", "ann"), FakeCluster(), SimpleNamespace(get=get), options)
    return [finding.verdict for finding in check_alert_links(facts)]


async def test_doctor_warns_of_vmalerts_default_link():
    assert await check_links("/vmalert/alert?group_id=1&alert_id=2") == ["WARN"]
    assert await check_links("/vmui/#/?g0.expr=up") == []
