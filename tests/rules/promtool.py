"""Prometheus' own tool for rules: on PATH, or Debian's, installed once."""

import json
import os
import shutil
import subprocess
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import quote
from urllib.request import urlopen

import pytest

from tests import programs
from tests.controlplane import debian
from tests.ports import free_port


def find(progress: Callable[[str], None] = print) -> str | None:
    """Return the path of promtool, or None. With CI=true, install it if it is missing."""
    found = shutil.which("promtool")
    if found is None and os.environ.get("CI") == "true":
        return get(progress)
    return found


def required() -> str:
    """The program. Where it is not to be had the test skips; with CI=true it fails."""
    programs.wait()
    found = find()
    if found is None:
        assert os.environ.get("CI") != "true", "promtool could not be installed"
        pytest.skip("no promtool: apt-get install prometheus, or `make test-all`")
    return found


def get(progress: Callable[[str], None] = print) -> str | None:
    """The program, installed from Debian's package of Prometheus when it is missing; no service is started."""
    if shutil.which("promtool") is None:
        try:
            debian.install(["prometheus"], progress)
        except debian.InstallError as error:
            progress(f"promtool is missing: {error}")
    return shutil.which("promtool")


@contextmanager
def run_prometheus(folder: Path, samples: Iterable[str], rules: Iterable[object] = ()) -> Iterator[str]:
    """Yield the URL of a Prometheus with backfilled OpenMetrics lines. $PROMETHEUS overrides the server binary."""
    tool = Path(required())
    (folder / "samples").write_text("".join(samples) + "# EOF\n")
    (folder / "rules.yml").write_text(json.dumps({"groups": [{"name": "test", "interval": "1s", "rules": [*rules]}]}))
    (folder / "prometheus.yml").write_text("rule_files: [rules.yml]")
    subprocess.run([tool, "tsdb", "create-blocks-from", "openmetrics", "samples", "data"], cwd=folder, check=True)
    address = f"127.0.0.1:{free_port()}"
    binary = os.environ.get("PROMETHEUS") or tool.with_name("prometheus")
    options = ["--config.file=prometheus.yml", "--storage.tsdb.path=data", f"--web.listen-address={address}"]
    with subprocess.Popen([binary, *options], cwd=folder, stderr=subprocess.PIPE) as server:
        try:
            assert any(b"Server is ready" in line for line in server.stderr or ())
            yield f"http://{address}"
        finally:
            server.kill()


def query(url: str, promql: str) -> list[dict[str, str]]:
    """Return the labels of each series in an instant query's result."""
    with urlopen(f"{url}/api/v1/query?query={quote(promql)}") as response:
        return [series["metric"] for series in json.load(response)["data"]["result"]]


if __name__ == "__main__":
    get()
