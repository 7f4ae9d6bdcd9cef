"""Generate console/openapi.json from the REST API's routes and models."""

import json
from pathlib import Path

from incident_commander._processes.console.identity.connect import ROUTERS
from incident_commander._processes.console.rest.app import create_api
from incident_commander._processes.console.rest.openapi import build_openapi

PATH = Path(__file__).parents[1] / "console" / "openapi.json"


def render_openapi() -> str:
    return json.dumps(build_openapi(create_api(ROUTERS)), indent=2) + "\n"


if __name__ == "__main__":
    PATH.write_text(render_openapi(), encoding="utf-8")
