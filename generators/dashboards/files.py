"""The three dashboards and their files in the chart."""

import json
from pathlib import Path

from charts.helm import CHART
from generators.dashboards.executive import EXECUTIVE
from generators.dashboards.grafana import to_json
from generators.dashboards.operations import OPERATIONS
from generators.dashboards.panel import Dashboard
from generators.dashboards.transparency import TRANSPARENCY

FOLDER = CHART / "dashboards"
DASHBOARDS: dict[str, Dashboard] = {
    "executive": EXECUTIVE,
    "transparency": TRANSPARENCY,
    "operations": OPERATIONS,
}


def path(name: str) -> Path:
    """Return the path of a dashboard's file."""
    return FOLDER / f"{name}.json"


def text(name: str) -> str:
    """Render a dashboard as JSON text."""
    return json.dumps(to_json(DASHBOARDS[name]), indent=1, ensure_ascii=False) + "\n"


def write() -> None:
    """Write all dashboards into the chart."""
    FOLDER.mkdir(exist_ok=True)
    for name in DASHBOARDS:
        path(name).write_text(text(name))
