"""The manual has a working example of every type of destination."""

import re
from pathlib import Path

import yaml

from incident_commander._adapters.destinations import DRIVERS
from incident_commander._processes.runtime.destinations import parse_destinations

PAGE = (Path(__file__).parents[3] / "docs/reference/destination-types.md").read_text()
KEYS = {"secretFile": "whsec_" + "A" * 32, "urlFile": "https://chat.example/abc"}


def test_the_examples_work(tmp_path: Path) -> None:
    shown = set()
    for block in re.findall(r"```yaml\n(.*?)```", PAGE, re.DOTALL):
        destinations = yaml.safe_load(block)["notifications"]["destinations"]
        for options in destinations.values():
            for name in [name for name in options if name.endswith("File")]:
                assert options[name].keys() == {"name", "key"}
                secret = tmp_path / name
                secret.write_text(KEYS.get(name, "secret"))
                options[name] = str(secret)
        for one in parse_destinations(yaml.safe_dump(destinations)).values():
            one.make()
            shown.add(one.driver.name)
    assert shown == DRIVERS.keys() - {"webhook"}, "the page describes that one without a block"
