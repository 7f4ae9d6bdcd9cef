"""Plugins and settings for all tests."""

import os
from functools import cache

import typer.main
import yaml
from hypothesis import settings

pytest_plugins = [
    "tests.suites",
    "tests.python_only",
    "tests.units",
    "tests.diagnostics",
    "tests.controlplane.fixtures",
    "tests.functional.installed",
    "tests.rendering",
]

# libyaml, which the product also uses, parses the large charts and CRDs twenty times faster.
yaml.SafeLoader = yaml.CSafeLoader

# Each CliRunner call otherwise evaluates the annotations of every command again, which outweighs most commands.
typer.main.get_params_from_function = cache(typer.main.get_params_from_function)

# Short-lived API servers, Helm and kubectl otherwise spend a fifth of their time on garbage collection.
os.environ.setdefault("GOGC", "400")

# OpenBLAS's idle threads spin on the cores that the other workers need.
os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")

# An example's duration depends more on the machine than on the code.
settings.register_profile("project", deadline=None)
settings.load_profile("project")
