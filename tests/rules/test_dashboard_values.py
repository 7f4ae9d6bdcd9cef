"""Every dashboard query returns known values from a real Prometheus, with 60 s scrapes, a new pod and a restart."""

import json
import re
from pathlib import Path
from urllib.parse import urlencode
from urllib.request import urlopen

import pytest
import yaml

from e2e.harness.dashboards import Viewer
from generators.dashboards import promql
from generators.dashboards.files import DASHBOARDS, path
from incident_commander._adapters.telemetry.instruments.catalogue import CATALOGUE
from incident_commander._adapters.telemetry.instruments.instrument import PREFIX
from tests.rules.promtool import run_prometheus

KNOWN = yaml.safe_load(Path(__file__).with_name("dashboard_panels.yaml").read_text())
BUCKETS = {instrument.name: instrument.buckets for instrument in CATALOGUE}
START = 250_000 * 7200  # The start of a block, so that all samples fit into one.
LAST_SCRAPE, RANGE = 110, 100
NOW = START + LAST_SCRAPE * 60 + 30
DEFAULT_SCRAPE_SECONDS = 15
"""The scrape interval that Grafana assumes unless the data source sets one."""

COUNTER_HISTORY = {
    "replaced": {minute: 500 + minute for minute in range(31)},
    "leader": {minute: minute - (30 if minute <= 70 else 70) for minute in range(31, LAST_SCRAPE + 1)},
}
"""One event a minute, by pod. The second pod starts within the range, and its container restarts after minute 70."""
GAUGE_HISTORY = {"replaced": range(31), "leader": range(31, LAST_SCRAPE + 1), "standby": range(LAST_SCRAPE + 1)}

SPARSE = {
    "one event in every position of a bar": ({m: 7 + sum(m > at for at in (20, 41, 62, 83)) for m in range(111)}, 4),
    "a series that starts with its first event": (dict.fromkeys(range(50, 111), 1), 1),
    "a pod that came and went": ({40: 2, 41: 2, 42: 5}, 5),
    "a restart": ({m: 0 if m < 40 else 40 if m < 60 else 0 if m < 80 else 1 for m in range(30, 111)}, 41),
    "a restart between two bars": ({m: 9 if m <= 50 else 2 for m in range(111)}, 2),
    "failed scrapes at the start of the range": ({m: 90 + (m > 60) for m in range(111) if not 2 < m < 25}, 1),
}
"""Counter samples by minute, and the number of events within the range."""


def split_series(series):
    name, _, labels = series.removesuffix("}").partition("{")
    return name if name.startswith(("process_", "container_")) else PREFIX + name, labels


def format_samples(name, labels, pod, values, namespace="incident-commander"):
    target = 'job="kubelet"' if name.startswith("container_") else f'job="{namespace}",instance="{pod}:8081"'
    selector = ",".join(filter(None, (labels, f'namespace="{namespace}",pod="{pod}"', target)))
    return (f"{name}{{{selector}}} {value} {START + minute * 60}\n" for minute, value in values.items())


def format_counter(name, labels, per_minute):
    for pod, events in COUNTER_HISTORY.items():
        yield from format_samples(name, labels, pod, {minute: count * per_minute for minute, count in events.items()})


def format_histogram(name, labels, count, seconds):
    yield from format_counter(f"{name}_count", labels, count)
    yield from format_counter(f"{name}_sum", labels, count * seconds)
    for bound in (*BUCKETS[name], "+Inf"):
        bucket = ",".join(filter(None, (labels, f'le="{bound}"')))
        yield from format_counter(f"{name}_bucket", bucket, count if seconds <= float(bound) else 0)


def format_gauge(name, labels, value):
    value += NOW if name.endswith("_timestamp_seconds") else 0
    for pod, minutes in GAUGE_HISTORY.items():
        is_zero = pod == "standby" and name.endswith("lease_held")
        yield from format_samples(name, labels, pod, dict.fromkeys(minutes, 0 if is_zero else value))


def format_all_samples():
    for series, per_minute in KNOWN["counters"].items():
        yield from format_counter(*split_series(series), per_minute)
    for series, observations in KNOWN["histograms"].items():
        yield from format_histogram(*split_series(series), **observations)
    for series, value in KNOWN["gauges"].items():
        yield from format_gauge(*split_series(series), value)
    for name, labels in map(split_series, [*KNOWN["counters"], *KNOWN["gauges"]]):
        if not name.startswith(PREFIX):
            yield from format_samples(name, labels, "istio-ingressgateway-1", COUNTER_HISTORY["leader"], "istio-system")
    for case, (values, _) in SPARSE.items():
        yield from format_samples("sparse_total", f'case="{case}"', "leader", values)


@pytest.fixture(scope="module")
def prometheus(tmp_path_factory):
    with run_prometheus(tmp_path_factory.mktemp("prometheus"), format_all_samples()) as url:
        yield url


def evaluate(url, expr, step_seconds, at=NOW):
    """Return the labels and value of each series, after substituting variables as Grafana does."""
    rate_seconds = max(step_seconds + DEFAULT_SCRAPE_SECONDS, 4 * DEFAULT_SCRAPE_SECONDS)
    viewer = Viewer(range=f"{RANGE}m", step=f"{step_seconds}s")
    query = viewer.query(expr.replace("$__rate_interval", f"{rate_seconds}s"))
    with urlopen(f"{url}/api/v1/query", urlencode({"query": query, "time": at}).encode()) as response:
        return [(series["metric"], float(series["value"][1])) for series in json.load(response)["data"]["result"]]


def format_legend(template, labels):
    if template == "__auto":
        return " ".join(value for _, value in sorted(labels.items()))
    return re.sub(r"\{\{(\w+)\}\}", lambda match: labels.get(match[1], ""), template)


def list_panels(dashboard):
    return {panel["title"]: panel for panel in json.loads(path(dashboard).read_text())["panels"] if "targets" in panel}


@pytest.mark.parametrize("dashboard", DASHBOARDS)
def test_every_panel_has_expected_values(dashboard):
    assert list_panels(dashboard).keys() == KNOWN["panels"][dashboard].keys(), "update dashboard_panels.yaml"


@pytest.mark.parametrize("dashboard", DASHBOARDS)
def test_every_query_returns_the_expected_values(prometheus, dashboard):
    wrong = []
    for title, panel in list_panels(dashboard).items():
        step_seconds = int(panel["interval"][:-1]) * {"m": 60, "h": 3600}[panel["interval"][-1]]
        for target, expected in zip(panel["targets"], KNOWN["panels"][dashboard][title], strict=True):
            series = evaluate(prometheus, target["expr"], step_seconds)
            shown = {format_legend(target["legendFormat"], labels): value for labels, value in series}
            wanted = expected if isinstance(expected, dict) else {"": expected}
            # Across a restart, increase() extrapolates by up to one scrape at each end: 2 of the 100 minutes.
            if len(series) != len(wanted) or shown != pytest.approx(wanted, rel=0.02):
                wrong.append(f"{title}: {shown} instead of {wanted}")
    assert not wrong, "\n".join(wrong)


@pytest.mark.parametrize("case", SPARSE)
def test_rare_events_are_counted_once_in_the_total_and_in_the_bars(prometheus, case):
    events, matcher = SPARSE[case][1], f'case="{case}"'
    ((_, total),) = evaluate(prometheus, promql.grown("sparse_total", (), matcher), 240)
    per_bar = promql.recent("sparse_total", (), matcher)
    bars = [value for at in range(NOW, NOW - RANGE * 60, -240) for _, value in evaluate(prometheus, per_bar, 240, at)]
    assert (round(total), round(sum(bars))) == (events, events)
