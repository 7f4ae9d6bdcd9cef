"""`doctor -n` finds the rules that cover healthy workloads, with a real Prometheus evaluating its queries."""

import time

import yaml

from charts.helm import CHART
from incident_commander._adapters.kubernetes.service_proxy import ServiceClient
from incident_commander.api import kinds
from tests.rules import promtool
from tests.unit.cli.doctor.stacks import Servers
from tests.unit.cli.doctor.test_preview import deploy, preview, workload

RULES = {
    "Crashing": 'max_over_time(kube_pod_container_status_waiting_reason{reason="CrashLoopBackOff"}[5m]) >= 1',
    "Errors": 'sum by (job) (rate(calls_total{code=~"5.."}[5m])) / sum by (job) (rate(calls_total[5m])) > 0.1',
    "Slow": "histogram_quantile(0.9, sum by (le, job) (rate(seconds_bucket[5m]))) > 1",
    "Recorded": "job:errors:rate5m > 1",
    "WebElsewhere": 'kube_pod_container_info{namespace="other"} > 1',
    "WebNotScraped": 'missing_total{job="web"} > 1',
    "WithoutTarget": "sum(rate(calls_total[5m])) > 1",
    "Watchdog": "vector(1)",
}


class WithRules(Servers):
    async def get(self, url, access=None):
        return await (super() if "/rules" in url else ServiceClient(None, "test")).get(url)


async def test_coverage_follows_the_series(tmp_path):
    world, now = deploy(workload("web"), workload("cart"), workload("quiet")), int(time.time()) - 1
    pod = (await world.cluster().list(kinds.POD, "shop", labels="app=web"))[0]["metadata"]["name"]
    series = [
        f'kube_pod_container_info{{job="kube-state-metrics",namespace="{n}",pod="{pod}"}}' for n in ("shop", "other")
    ]
    series += ['calls_total{job="cart",code="200"}', 'seconds_bucket{job="cart",le="+Inf"}']
    rules = [{"name": name, "query": query, "type": "alerting"} for name, query in RULES.items()]
    rules.append(
        {"name": "job:errors:rate5m", "query": 'sum by (job) (rate(calls_total{code="500"}[5m]))', "type": "recording"}
    )
    groups = yaml.safe_load((CHART / "rules/workloads.yaml").read_text())["groups"]
    shipped = [
        {"name": r["alert"], "query": r["expr"], "type": "alerting"} for g in groups for r in g["rules"] if "alert" in r
    ]
    with promtool.run_prometheus(tmp_path, [f"{name} 0 {at}\n" for name in series for at in (now - 30, now)]) as url:
        result = await preview(world, WithRules(rules), url)
        broken = await preview(
            world, WithRules([*shipped, {"name": "Odd", "query": "a default 0", "type": "alerting"}]), url
        )
    assert {w.name: w.alerts for w in result.workloads} == {
        "web": ["Crashing"],
        "cart": ["Errors", "Recorded", "Slow"],
        "quiet": [],
    }
    assert [w.name for w in result.workloads if w.outages["badRelease"].response == "no alert"] == ["quiet"]
    assert broken.warnings == ["could not evaluate these rules: Odd"]
    assert {w.name for w in broken.workloads if w.alerts is None} == {"cart", "quiet"}
