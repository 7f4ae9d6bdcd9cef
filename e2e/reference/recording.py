"""Records a trial as a case for `make bench-cases`."""

import json
import re
import shutil
import time
from datetime import UTC, datetime
from pathlib import Path

import aiohttp
import yaml

from e2e.cluster.parts import layout
from e2e.harness.api import Json
from e2e.harness.commands import run
from e2e.harness.operator import PROGRAMS
from e2e.reference.application import Application

_BASELINE_SECONDS = 600
_MAX_BASELINE_LINES = 150
_MAX_TRACES_PER_SERVICE = 8
_TIMEOUT = aiohttp.ClientTimeout(total=30)


class Recording:
    """The evidence of one application from before and during its fault."""

    def __init__(self, app: Application, folder: Path) -> None:
        self._app, self._folder = app, folder
        self._spans: dict[str, Json] = {}

    async def save_baseline(self) -> None:
        """Save the logs and traces that the fault may erase, with timestamps."""
        (folder := self._folder / "before").mkdir(parents=True)
        options = f"--all-containers --prefix --timestamps --ignore-errors --tail={_MAX_BASELINE_LINES}"
        logs = await self._app.run_script(f"kubectl logs --selector='!no-such-label' {options}")
        (folder / "pods.log").write_text(logs.out)
        await self._collect_spans(time.time() - _BASELINE_SECONDS)

    async def save(self, injected_at: float, *, healthy_title: str = "") -> None:
        """Save the bundle, with traces and the series of the application's alerts, and the expected diagnosis.

        A ``healthy_title`` marks the recording as a healthy period before the fault.
        """
        app, bundle = self._app, self._folder / "bundle"
        shutil.rmtree(bundle, ignore_errors=True)
        self._folder.mkdir(parents=True, exist_ok=True)
        await run(
            str(PROGRAMS / "incident-commander"),
            "bundle",
            f"--namespace={app.namespace}",
            f"--output={bundle}",
            f"--kubeconfig={layout.KUBECONFIG}",
            f"--prometheus-url={app.stack.monitoring.prometheus}",
            f"--alertmanager-url={app.stack.monitoring.alertmanager}",
            seconds=180,
        )
        fault = app.case.fault
        expected: Json = {"title": fault.title, "cause": fault.answer, "healthy": fault.cause is None}
        expected["source"] = f"reference stack, injected at {_format_time(injected_at)}"
        if healthy_title:
            expected = {"title": healthy_title, "cause": "The errors are chronic.", "healthy": True}
        elif fault.cause is not None:
            expected |= {"objects": [fault.cause.object], "says": fault.cause.keywords}
        (self._folder / "expected.yaml").write_text(yaml.safe_dump(expected, sort_keys=False))
        await self._save_alert_series(bundle, injected_at - _BASELINE_SECONDS)
        await self._collect_spans(injected_at)
        if self._spans:
            _write_json(bundle / "traces" / "spans.json", {"resourceSpans": list(self._spans.values())})

    async def _save_alert_series(self, bundle: Path, since: float) -> None:
        app = self._app
        rules = app.case.folder / "rules.yaml"
        names = {"up", *re.findall(r"\b[a-z]+_\w+", rules.read_text() if rules.exists() else "")}
        query = f'{{namespace="{app.namespace}",__name__=~"{"|".join(sorted(names))}"}}'
        parameters = {"query": query, "start": str(int(since)), "end": str(int(time.time())), "step": "30"}
        series = await self._get(f"{app.stack.monitoring.prometheus}/api/v1/query_range", parameters)
        _write_json(bundle / "metrics" / "application.json", series)

    async def _collect_spans(self, since: float) -> None:
        if (endpoint := self._app.case.app.traces) is None:
            return
        url = f"{self._app.get_url(endpoint)}/api/v3"
        for service in (await self._get(f"{url}/services", {})).get("services", []):
            parameters = {
                "query.service_name": service,
                "query.start_time_min": _format_time(since),
                "query.start_time_max": _format_time(time.time()),
                "query.num_traces": str(_MAX_TRACES_PER_SERVICE),
            }
            # Jaeger answers an empty search with an error object. A trace appears once for each of its services.
            result = (await self._get(f"{url}/traces", parameters)).get("result", {})
            self._spans |= {json.dumps(spans, sort_keys=True): spans for spans in result.get("resourceSpans", [])}

    async def _get(self, url: str, parameters: dict[str, str]) -> Json:
        async with self._app.stack.session.get(url, params=parameters, timeout=_TIMEOUT) as response:
            return dict(await response.json(content_type=None))


def _format_time(seconds: float) -> str:
    return datetime.fromtimestamp(seconds, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def _write_json(path: Path, content: Json) -> None:
    path.parent.mkdir(exist_ok=True)
    path.write_text(json.dumps(content, separators=(",", ":")))
