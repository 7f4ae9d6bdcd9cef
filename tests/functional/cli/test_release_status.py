"""``release status`` against a real API server and a backfilled Prometheus, with the clock set ahead."""

import json
import time
from datetime import UTC, datetime

import pytest
from typer.testing import CliRunner

from incident_commander._cli.apps import full_app
from incident_commander._cli.work.session import Session
from tests.controlplane.hollow_kubelet import HollowKubelet
from tests.rules.promtool import run_prometheus

pytestmark = pytest.mark.apiserver

MERGE = "application/merge-patch+json"
METRIC = "http_server_requests_seconds"


def build_spec(tag):
    template = {
        "metadata": {"labels": {"app": "web"}},
        "spec": {"containers": [{"name": "web", "image": f"web:{tag}"}]},
    }
    return {"selector": {"matchLabels": {"app": "web"}}, "template": template}


def wait_for_rollout(api, path):
    """Return the name of the active ReplicaSet."""
    for _ in range(300):
        web = api.request("GET", f"{path}/deployments/web")
        if web["status"].get("observedGeneration") == web["metadata"]["generation"]:
            for condition in web["status"]["conditions"]:
                if condition["reason"] == "NewReplicaSetAvailable":
                    return condition["message"].split('"')[1]
        time.sleep(0.2)
    pytest.fail("the rollout did not finish")


def iter_samples(namespace, lifetimes, step, has_state_metrics):
    for index, (replica_set, start, end, error_ratio) in enumerate(lifetimes):
        pod = f'namespace="{namespace}",pod="{replica_set}-bbbb{index + 4}"'
        for at in range(start + step, end + 1, step):
            for status, ratio in (("200", 1 - error_ratio), ("500", error_ratio)):
                if count := 5 * (at - start) * ratio:
                    yield f'{METRIC}_count{{{pod},status="{status}",uri="/"}} {count} {at}\n'
                    yield f'{METRIC}_sum{{{pod},status="{status}",uri="/"}} {count * 0.05} {at}\n'
            if not has_state_metrics:
                yield f"up{{{pod}}} 1 {at}\n"
        for at in range(start + step, end + 2 * step, step) if has_state_metrics else ():
            for name in ("spec", "status_ready"):
                labels = f'namespace="{namespace}",replicaset="{replica_set}"'
                yield f"kube_replicaset_{name}_replicas{{{labels}}} {int(at <= end)} {at}\n"


@pytest.mark.parametrize(("error_ratio", "code", "step", "has_state_metrics"), [(0.2, 8, 15, True), (0, 0, 60, False)])
def test_status(control_plane_with_controllers, fresh_namespace, tmp_path, error_ratio, code, step, has_state_metrics):
    api, path = control_plane_with_controllers, f"/apis/apps/v1/namespaces/{fresh_namespace}"
    with HollowKubelet(api):
        api.request("POST", f"{path}/deployments", {"metadata": {"name": "web"}, "spec": build_spec(1)})
        old = wait_for_rollout(api, path)
        api.request("PATCH", f"{path}/deployments/web", {"spec": build_spec(2)}, MERGE)
        new, now = wait_for_rollout(api, path), int(time.time())
    lifetimes = [
        (old, now - 7200, now - 5400, 0),
        ("web-5d4f6b7c88", now - 5400, now - 4500, 0.4),
        (old, now - 4500, now, 0),
        (new, now, now + 600, error_ratio),
    ]

    def run(*options, after=420, target="deploy/web"):
        connection = ["-n", fresh_namespace, "--kubeconfig", str(api.kubeconfig), "--prometheus-url", url]
        session = Session(now=lambda: datetime.fromtimestamp(now + after, UTC))
        arguments = ["release", "status", target, "--timeout", "0s", *connection, *options]
        return CliRunner().invoke(full_app(), arguments, obj=session, catch_exceptions=False)

    with run_prometheus(tmp_path, iter_samples(fresh_namespace, lifetimes, step, has_state_metrics)) as url:
        latest = json.loads(run("-o", "json").stdout)
        assert (latest["replicaSet"], latest["before"]["errors"], latest["after"]["errorRatio"]) == (
            new,
            0,
            error_ratio,
        )
        assert (run().exit_code, run(after=20).exit_code, run(after=3600).exit_code) == (code, 6, 6)
        past = json.loads(run("--since", "14d", "-o", "json").stdout)["releases"]
        assert [release["verdict"] for release in past[:2]] == ["Regressed", "Good"]
        assert [release["decidedAt"] for release in past[2:]] == [latest["decidedAt"]]
        rows = run("--since", "1d").stdout.splitlines()
        assert "0.0% → 40.0%" in rows[1]
        assert [row.split()[2] for row in (rows[1], rows[3])] == ["5d4f6b7c88", "2"]
        assert [run("--since", "91d").exit_code, run(target="pod/web").exit_code] == [2, 2]
        assert run(target="deploy/absent").exit_code == 3

        api.request("PATCH", f"{path}/deployments/web", {"spec": {**build_spec(3), "paused": True}}, MERGE)
        unstarted = run()
        assert (unstarted.exit_code, "paused" in unstarted.stdout) == (6, True)
    assert run("--since", "1d").exit_code == 5
