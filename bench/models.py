"""Measures the latency that language models and audit sinks add, by alternating between two installations.

The model never responds, which is the worst case. The Incidents are the same as in ``bench.incidents``.
"""

import contextlib
import tempfile
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from statistics import median
from typing import Any

from bench.incidents import Say, mended
from bench.proc import resident_mib
from incident_commander.settings import PREFIX
from tests.controlplane import Assets, find_or_build
from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.house import at_work

GOAL_TIMES = 1.1
"""The maximum slowdown, which allows for variance between Incidents."""
_TURNS = 7


class _SilentModel(ThreadingHTTPServer):
    """A model server that counts requests and never responds."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Question)
        self.asked = 0
        self.ended = threading.Event()


class _Question(BaseHTTPRequestHandler):
    server: _SilentModel

    def do_POST(self) -> None:
        self.server.asked += 1
        self.server.ended.wait()


@contextlib.contextmanager
def _silent_model() -> Iterator[_SilentModel]:
    with _SilentModel() as model:
        threading.Thread(target=model.serve_forever, daemon=True).start()
        try:
            yield model
        finally:
            model.ended.set()
            model.shutdown()


def _settings(folder: Path, model: _SilentModel) -> dict[str, str]:
    models, sinks = folder / "models.yaml", folder / "sinks.yaml"
    where = f"url: 'http://127.0.0.1:{model.server_port}/v1', model: silent"
    price = "inputPrice: 1, outputPrice: 1, priceDate: 2026-12-22"
    models.write_text(f"models: {{silent: {{type: openai-compatible, {where}, {price}}}}}\n")
    sinks.write_text(f"archive: {{type: file, path: {folder / 'events.jsonl'}}}\n")
    return {f"{PREFIX}LANGUAGE_MODELS_FILE": str(models), f"{PREFIX}AUDIT_SINKS_FILE": str(sinks)}


def run(*, say: Say) -> dict[str, Any]:
    """Run the benchmark. Raises RuntimeError without an API server, or if the model or sink was never called."""
    assets = find_or_build(progress=say)
    if not isinstance(assets, Assets):
        raise RuntimeError(f"no API server: {assets}")
    with contextlib.ExitStack() as stack:
        off, on = (Path(stack.enter_context(tempfile.TemporaryDirectory())) for _ in range(2))
        prometheus, model = stack.enter_context(StubPrometheus()), stack.enter_context(_silent_model())
        say("models: starting two installations")
        houses = {
            "off": stack.enter_context(at_work(assets, prometheus.url, off)),
            "on": stack.enter_context(at_work(assets, prometheus.url, on, settings=_settings(on, model))),
        }
        seconds: dict[str, list[float]] = {name: [] for name in houses}
        for turn in range(1 + _TURNS):
            for name, house in houses.items():
                seconds[name].append(mended(house, prometheus, f"{name}-{turn}")["seconds"])
                say(f"models {name}, turn {turn} of {_TURNS}: {seconds[name][-1]:.2f} s")
        events = len((on / "events.jsonl").read_bytes().splitlines())
        if not (model.asked and events):
            raise RuntimeError(f"the model was asked {model.asked} times, and the sink has {events} events")
        # Skip the first turn, which warms the API server's caches.
        return {
            "questions": model.asked,
            "events": events,
            "patch_seconds": {name: round(median(all_[1:]), 3) for name, all_ in seconds.items()},
            "coordinator_mib": {name: resident_mib(one.processes["coordinator"].pid) for name, one in houses.items()},
        }
