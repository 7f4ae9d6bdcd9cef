"""Removal of unused package files from the image."""

import subprocess
import sys
from pathlib import Path

import botocore
import kubernetes
import pytest

import incident_commander
from release.prune import list_unused


@pytest.fixture(scope="module")
def unused(tmp_path_factory):
    site_packages = tmp_path_factory.mktemp("site-packages")
    for package in (botocore, kubernetes, incident_commander):
        (site_packages / package.__name__).symlink_to(Path(package.__file__).parent)
    return {file.resolve() for file in list_unused(site_packages)}


def test_models_of_called_aws_services_and_credential_providers_are_retained(unused):
    removed = {file.parents[1].name for file in unused}
    assert {"ec2", "quicksight"} <= removed
    assert removed.isdisjoint({"bedrock-runtime", "dynamodb", "kinesis", "s3", "sns", "sso", "sso-oidc", "sts"})


def test_no_imported_kubernetes_module_is_removed(unused):
    script = (
        "import sys, kopf, incident_commander._adapters.kubernetes.transport,"
        "incident_rehearsal._campaign.inputs.validation;"
        r"print(*(m.__file__ for n, m in sys.modules.items() if n.startswith('kubernetes')), sep='\n')"
    )
    output = subprocess.check_output([sys.executable, "-c", script], text=True)
    assert any(file.name == "core_v1_api.py" for file in unused)
    assert unused.isdisjoint(Path(line).resolve() for line in output.splitlines())
