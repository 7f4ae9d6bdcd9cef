"""The schemas of the project's own CustomResourceDefinitions, and where their files are."""

from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from incident_commander import errors

Schema = Mapping[str, Any]


def crd_folder() -> Path:
    """Return the CRD directory of the installed package or source tree. Raises ``ConfigurationError``."""
    package = Path(__file__).resolve().parents[1]
    for folder in (package / "data" / "crds", package.parents[1] / "crds"):
        if folder.is_dir():
            return folder
    raise errors.ConfigurationError(f"no CRDs: neither {package / 'data' / 'crds'} nor the source tree has them")


@cache
def get_schemas() -> Mapping[str, Schema]:
    """Return the cached schema of each CRD, keyed by ``Kind.resource``."""
    by_resource: dict[str, Schema] = {}
    for file in sorted(crd_folder().glob("*.yaml")):
        for crd in yaml.load_all(file.read_text(encoding="utf-8"), Loader=yaml.CSafeLoader):
            if crd and crd.get("kind") == "CustomResourceDefinition":
                spec = crd["spec"]
                by_resource[f"{spec['names']['plural']}.{spec['group']}"] = spec["versions"][0]["schema"][
                    "openAPIV3Schema"
                ]
    return by_resource
