"""OpenTofu and the AWS provider from conda-forge, confined to a loopback endpoint with dummy credentials."""

import json
import shutil
import subprocess
from pathlib import Path
from typing import Any

from charts.helm import ROOT
from tests.conda import install_packages
from tests.functional.terraform.account import REGION

_PACKAGES = ("opentofu==1.11.5", "terraform-provider-aws==6.46.0")


class TofuError(Exception):
    """A tofu command failed."""


class Module:
    """An initialised copy of deploy/terraform."""

    def __init__(self, folder: Path, endpoint: str) -> None:
        self._folder, self._prefix = folder, install_packages(*_PACKAGES)
        self._environment = {
            "HOME": str(folder),
            "AWS_ACCESS_KEY_ID": "dummy",
            "AWS_SECRET_ACCESS_KEY": "dummy",
            "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_ENDPOINT_URL": endpoint,
            # S3 Control prefixes the host with the account ID. The proxy keeps such requests on loopback too.
            "HTTP_PROXY": endpoint,
            "HTTPS_PROXY": endpoint,
        }
        for file in (ROOT / "deploy" / "terraform").glob("*.tf"):
            shutil.copy(file, folder)
        provider = {"region": REGION, "s3_use_path_style": True, "skip_metadata_api_check": True, "max_retries": 1}
        (folder / "provider.tf.json").write_text(json.dumps({"provider": {"aws": provider}}))
        # The package installs the provider under the name of Terraform's registry.
        [platform] = self._prefix.glob("plugins/*/hashicorp/aws/*/*")
        link = folder.joinpath("plugins", "registry.opentofu.org", *platform.parts[-4:])
        link.parent.mkdir(parents=True)
        link.symlink_to(platform)
        self.run("init", "-plugin-dir=plugins")

    def run(self, command: str, *arguments: str, **variables: Any) -> str:
        (self._folder / "terraform.tfvars.json").write_text(json.dumps(variables))
        result = subprocess.run(
            [self._prefix / "bin" / "tofu", command, "-no-color", *arguments],
            cwd=self._folder,
            env=self._environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=400,
        )
        if result.returncode:
            raise TofuError(result.stderr or result.stdout)
        return result.stdout

    def apply(self, state: str, **variables: Any) -> dict[str, Any]:
        """Apply the variables to the named state, and return the outputs."""
        self.run("apply", "-auto-approve", f"-state={state}", **variables)
        outputs = json.loads((self._folder / state).read_text())["outputs"]
        return {name: output["value"] for name, output in outputs.items()}

    def plan(self, **variables: Any) -> dict[str, Any]:
        """Return the attributes of the resources that a first apply would create, by address."""
        self.run("plan", "-out=plan", **variables)
        changes = json.loads(self.run("show", "-json", "plan")).get("resource_changes", [])
        return {change["address"]: change["change"]["after"] for change in changes}
