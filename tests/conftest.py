"""Fixtures for every test: a real API server, bare or with everything installed, for those that ask for one."""

import os

import yaml
from hypothesis import settings

pytest_plugins = ["tests.python_only", "tests.units", "tests.controlplane.fixtures", "tests.functional.installed"]

# Charts and CRDs are read in thousands of lines: libyaml, which the product uses, takes a twentieth of the time.
yaml.SafeLoader = yaml.CSafeLoader

# API servers, Helm and kubectl live for seconds here: a fifth of their time went into tidying up memory.
os.environ.setdefault("GOGC", "400")

# How long an example takes says more about the machine than about the code.
settings.register_profile("project", deadline=None)
settings.load_profile("project")
