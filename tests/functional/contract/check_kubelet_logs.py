"""`make test-kubelet`: a real kubelet cuts a log like the simulated one, and the adapter still reads its end."""

from urllib.parse import urlencode

import pytest

from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander.api.kinds import POD
from tests.functional.installed import wait
from tests.realnode.node import real_node
from tests.unit.rehearsal.simulator.test_log_tail import (
    LIMIT_BYTES,
    SHAPES,
    TAIL_LINES,
    build_lines,
    get_tail,
    request_simulated,
)


@pytest.fixture(scope="module")
def plane(tmp_path_factory):
    image = tmp_path_factory.mktemp("image")
    (image / "app").mkdir()
    for name, (runs, _) in SHAPES.items():
        (image / "app" / name).write_text("".join(f"{line}\n" for line in build_lines(runs)))
    containers = [
        {"name": name, "image": "example.com/logs:1", "command": ["sh", "-c", f"cat /app/{name}; exec sleep infinity"]}
        for name in SHAPES
    ]
    with real_node(image) as plane:
        plane.request("POST", POD.path("default"), {"metadata": {"name": "app"}, "spec": {"containers": containers}})
        wait(
            "the pod is not running",
            lambda: plane.request("GET", POD.path("default", "app"))["status"]["phase"] == "Running",
        )
        yield plane


@pytest.mark.parametrize("name", SHAPES)
async def test_the_end_of_a_log_is_read(plane, name):
    lines, cluster = build_lines(SHAPES[name][0]), await KubernetesCluster.connect(str(plane.kubeconfig))

    def request(tail_lines, limit_bytes):
        query = urlencode({"container": name, "tailLines": tail_lines, "limitBytes": limit_bytes})
        return plane.request("GET", f"{POD.path('default', 'app', 'log')}?{query}")

    try:
        wait("the log is incomplete", lambda: lines[-1] in request(1, LIMIT_BYTES))
        assert request(TAIL_LINES, 10_000) == request_simulated(lines, TAIL_LINES, 10_000).decode()
        text = await cluster.logs("default", "app", name, tail_lines=TAIL_LINES, limit_bytes=LIMIT_BYTES)
        assert text == get_tail(lines)
    finally:
        await cluster.close()
