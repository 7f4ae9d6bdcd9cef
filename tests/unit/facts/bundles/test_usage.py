"""What containers use, as ``kubectl get podmetrics -o json`` saves it."""

import json
from pathlib import Path

import pytest

from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.folder import BundleFileError
from incident_commander._facts.bundles.usage import parse_memory_usage

POD = {
    "metadata": {"name": "web-1", "namespace": "shop"},
    "timestamp": "2026-03-03T12:00:00Z",
    "window": "15s",
    "containers": [{"name": "web", "usage": {"cpu": "11543735n", "memory": "2048Ki"}}],
}


def test_it_stands_for_the_memory_that_prometheus_would_tell(tmp_path: Path) -> None:
    (tmp_path / "objects").mkdir()
    (tmp_path / "objects" / "pods.metrics.k8s.io.json").write_text(json.dumps({"items": [POD]}), encoding="utf-8")
    (series,) = Bundle(tmp_path).series()["container_memory_working_set_bytes"]
    assert series.labels == {"namespace": "shop", "pod": "web-1", "container": "web"}
    assert [value for _, value in series.points] == [2048 * 1024]


def test_what_tells_no_time_or_amount_is_left_out_and_what_is_no_json_is_named() -> None:
    without = [{**POD, "timestamp": ""}, {**POD, "containers": [{"name": "web"}]}]
    assert parse_memory_usage("x.json", json.dumps({"items": without}).encode()) == []
    with pytest.raises(BundleFileError, match=r"x\.json"):
        parse_memory_usage("x.json", b"{")
