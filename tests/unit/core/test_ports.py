"""What decisions import first must not bring the models along."""

import subprocess
import sys


def test_importing_the_ports_loads_neither_models_nor_clients() -> None:
    program = "import sys, incident_commander._core.ports; print(*sys.modules)"
    loaded = subprocess.run([sys.executable, "-c", program], check=True, capture_output=True, text=True).stdout.split()
    assert "incident_commander._core.ports.cluster" in loaded
    assert not {"pydantic", "aiohttp", "kubernetes", "prometheus_client"} & set(loaded)
