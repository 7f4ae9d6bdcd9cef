"""The detector's memory and CPU time while it judges 100 simultaneous rollouts in one namespace.

The API server, Prometheus, gateway and detector are real, with the chart's RBAC. Nodes and samples are simulated.
"""

import json
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import yaml

from bench.proc import cpu_seconds, peak_mib
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander.api import kinds
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.settings import PREFIX
from tests.controlplane import Assets, find_or_build
from tests.controlplane.hollow_kubelet import HollowKubelet
from tests.controlplane.server import ControlPlane
from tests.functional.house import ROOT, House
from tests.functional.installed import install
from tests.ports import free_port
from tests.rules.promtool import run_prometheus

_NAMESPACE, _REPLICAS, _SECONDS = "shop", 3, 90
_NAMES = [f"app{number}" for number in range(100)]
_FAILING = _NAMES[::20]


def main() -> int:
    """Print the result. Fail on a wrong verdict, or if memory exceeds the chart's limit."""
    if not isinstance(assets := find_or_build(progress=print), Assets):
        raise SystemExit(f"no API server: {assets}")
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        flags = ["--kube-api-qps=200", "--kube-api-burst=400"]
        house = House(stack.enter_context(ControlPlane(assets, controller_manager_flags=flags)), "", folder)
        install(house.plane)
        samples = _roll_out(house)
        house.prometheus_url = stack.enter_context(run_prometheus(folder, samples))
        stack.callback(house.end)
        pid = _start_detector(house)
        started = cpu_seconds(pid)
        time.sleep(_SECONDS)
        cores, peak = (cpu_seconds(pid) - started) / _SECONDS, peak_mib(pid)
        regressed = [
            e["involvedObject"]["name"] for e in _list(house, kinds.EVENT) if e["reason"] == "ReleaseRegressed"
        ]
        opened = [incident["spec"]["targetRef"]["name"] for incident in _list(house, kinds.INCIDENT)]
    print(json.dumps({"peakMiB": peak, "cores": round(cores, 2), "regressed": regressed, "incidents": opened}))
    values = yaml.safe_load((ROOT / "charts/incident-commander/values.yaml").read_text())
    limit = int(values["detector"]["resources"]["limits"]["memory"].removesuffix("Mi"))
    return int(peak > limit or not sorted(regressed) == sorted(opened) == sorted(_FAILING))


def _list(house: House, kind: kinds.Kind) -> list[Object]:
    return list(house.plane.request("GET", kind.path(_NAMESPACE))["items"])


def _roll_out(house: House) -> list[str]:
    """Deploy and release every workload. Return an hour of samples for the old pods, and the new pods' future ones."""
    house.namespace(_NAMESPACE)
    house.policy("shop", _NAMESPACE)
    with HollowKubelet(house.plane, period_seconds=2.0):
        for name in _NAMES:
            house.deploy(_NAMESPACE, name, replicas=_REPLICAS)
        old = _wait_for_pods(house, "app:1")
        for name in _NAMES:
            house.release(_NAMESPACE, name, "app:2")
        new, now = _wait_for_pods(house, "app:2"), int(time.time())
    samples = [line for pod in old for line in _iter_samples(pod, range(now - 3900, now, 15), 0)]
    for pod in new:
        samples += _iter_samples(pod, range(now, now + 600, 15), 0.2 * (pod["metadata"]["labels"]["app"] in _FAILING))
    return samples


def _wait_for_pods(house: House, image: str) -> list[Object]:
    def is_rolled_out() -> bool:
        time.sleep(2)
        states = [pods.is_ready(p) and p["spec"]["containers"][0]["image"] == image for p in _list(house, kinds.POD)]
        return all(states) and len(states) == _REPLICAS * len(_NAMES)

    house.wait(f"all pods run {image}", is_rolled_out, seconds=200)
    return _list(house, kinds.POD)


def _iter_samples(pod: Object, times: range, error_ratio: float) -> Iterator[str]:
    for suffix, code, share in (("count", 200, 1 - error_ratio), ("count", 500, error_ratio), ("sum", 200, 0.05)):
        labels = f'namespace="{_NAMESPACE}",pod="{fields.name(pod)}",code="{code}"'
        for scrape, at in enumerate(times):
            yield f"http_request_duration_seconds_{suffix}{{{labels}}} {50 * scrape * share} {at}\n"


def _start_detector(house: House) -> int:
    request = house.plane.request("POST", kinds.SERVICE_ACCOUNT.path(OPERATOR_NAMESPACE, "detector") + "/token", {})
    (token := house.folder / "detector.token").write_text(request["status"]["token"])
    house.ports["detector"] = free_port()
    house.settings |= {
        f"{PREFIX}SCANNER_GATEWAY_URL": f"http://127.0.0.1:{house.ports['gateway']}",
        f"{PREFIX}SCANNER_TOKEN_FILE": str(token),
    }
    house.start("gateway", "detector")
    return house.processes["detector"].pid


if __name__ == "__main__":
    sys.exit(main())
