"""Chart tests need Helm. Without it they are skipped, or fail with CI=true."""

import os
from typing import Any

import pytest
import yaml

from charts.helm import HelmError, program, template
from tests import programs

Manifest = dict[str, Any]


@pytest.fixture(scope="session", autouse=True)
def helm_is_there() -> None:
    programs.wait()
    try:
        program()
    except HelmError as error:
        if os.environ.get("CI", "").lower() == "true":
            pytest.fail(str(error), pytrace=False)
        pytest.skip(str(error))


@pytest.fixture(scope="session")
def rendered() -> list[Manifest]:
    """Return the manifests rendered from the default values."""
    return [m for m in yaml.safe_load_all(template()) if m]
