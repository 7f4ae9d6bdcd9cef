"""Runs the documentation's commands against a chart installation.

tests/functional/docs runs them against an API server only; this adds a kubelet, Prometheus and Alertmanager.
"""

import asyncio
import json
import re
import shutil
import subprocess
from dataclasses import dataclass, field, replace
from pathlib import Path

from charts.helm import program as helm
from e2e.cluster.parts import layout
from e2e.harness.cluster import MONITORING
from e2e.harness.commands import run
from e2e.harness.manifests import ROOT
from e2e.harness.waiting import Failure, NotYet, Teller, wait_for
from tests.functional.docs.blocks import MODES, Block, blocks, of_scene
from tests.functional.docs.shell import Shell, checkout

REGISTRY = "docker.io/local"
IMAGE = f"{REGISTRY}/incident-commander:0.1.0"
"""The image that replaces REGISTRY/incident-commander:0.1.0."""
SHOP = "shop"
"""The tutorial's namespace."""
_MISSING = "registry.k8s.io/pause:missing"
_CONFIGURATION = re.compile(r"^```yaml alertmanager\n(.*?)^```$", re.M | re.S)
_CREDENTIALS = "/etc/alertmanager/secrets/alert-sender/token"
_LISTENING = "timeout 30 bash -c 'until (: < /dev/tcp/127.0.0.1/8080) 2> /dev/null; do sleep 0.2; done'\n"


@dataclass
class Desk:
    """An administrator's shell in a checkout, and the blocks it has run.

    ``missing_image`` replaces the documented nonexistent image. That registry may be unreachable, which would produce a
    different diagnosis.
    """

    private: Path
    missing_image: str
    say: Teller
    pasted: list[Block] = field(default_factory=list)

    def __post_init__(self) -> None:
        folder = self.private / "checkout"
        folder.mkdir()
        checkout(folder)
        placeholders = {
            "NAME": self._newest,
            "NS": lambda: SHOP,
            "REGISTRY": lambda: REGISTRY,
            # Prometheus runs on the host, and the API server cannot proxy to a Service without pods.
            "prometheus.monitoring:9090": lambda: f"{layout.NODE_ADDRESS}:{layout.PROMETHEUS_PORT}",
        }
        self._shell = Shell(layout.KUBECONFIG, folder, (helm().parent,), placeholders)

    async def paste(self, *scenes: str) -> None:
        """Run the scenes' blocks. Raises ``Failure`` with the page and line if one does not behave as documented."""
        for scene in scenes:
            for block in of_scene(scene):
                await self._paste(block)

    async def installs(self) -> None:
        """Install and test the chart."""
        await self.paste("chart-install")

    async def try_modes(self) -> None:
        """Fix a release in the Observe, Approve and Auto modes."""
        for block in blocks(MODES):
            await self._paste(block)

    async def sends_its_alerts(self) -> None:
        """Send a manual alert, then a real one through the documented Alertmanager configuration."""
        *making_a_token, trying = of_scene("alerts")
        (forwarding,) = of_scene("port-forward")
        for block in making_a_token:
            await self._paste(block)
        makes_the_shop, breaks_it, *_ = blocks(MODES)
        await wait_for("the previous shop to be deleted", self._closed, seconds=120, say=self.say)
        await self._paste(makes_the_shop)
        together = f"{forwarding.text}trap 'kill $!' EXIT\n{_LISTENING}{trying.text}"
        said = await self._paste(replace(trying, text=together))
        if '"fate":"Created"' not in said or '"fate":"Resolved"' not in said:
            raise Failure(f"{trying}: the gateway did not take both: {said}")
        await self._configure_alertmanager()
        await self._paste(breaks_it)
        await wait_for("a real alert to become an Incident", self._reported, seconds=150, say=self.say)

    async def operates(self) -> None:
        """Run the operations, doctor and upgrade commands."""
        await self.paste("operations", "doctor", "chart-values", "chart-preset", "chart-upgrade", "chart-check")

    async def run_failing_upgrade(self) -> str:
        """Run the upgrade with a shorter timeout, expect it to fail, and return its output."""
        (block,) = of_scene("chart-upgrade")
        return await self._paste(replace(block, text=block.text.replace("--timeout 5m", "--timeout 100s")), code=1)

    async def collect_evidence(self) -> None:
        """Run the SOC 2 evidence commands."""
        await self.paste("soc2")

    async def uninstalls(self) -> None:
        """Uninstall the chart."""
        await self.paste("chart-uninstall")
        await _reload(MONITORING)
        await run("kubectl", "delete", "namespace", SHOP, "--wait=false")

    async def removes(self) -> None:
        """Remove the resources that an uninstall keeps."""
        await self.paste("removing")

    # Helpers

    async def _paste(self, block: Block, *, code: int = 0) -> str:
        self.say(f"{block}: {block.first}")
        # The substitute image is in another registry, so a plan shows both full names, which take two lines.
        expected = "\n".join(block.seen).replace("image missing … 3.10", f"image {_MISSING}\npause:3.10")
        here = replace(
            block,
            text=block.text.replace(_MISSING, self.missing_image),
            seen=tuple(expected.replace(_MISSING, self.missing_image).splitlines()),
        )
        try:
            said = await asyncio.to_thread(self._shell.run, here, code=code)
        except (AssertionError, subprocess.TimeoutExpired) as error:
            raise Failure(str(error)) from error
        self.pasted.append(block)
        return said

    def _newest(self) -> str:
        """Return the name of the newest Incident in the tutorial's namespace."""
        found = json.loads(self._shell.command(f"kubectl get incidents -n {SHOP} -o json"))["items"]
        assert found, f"there is no Incident in namespace {SHOP}"
        last = max(found, key=lambda i: (i["metadata"]["creationTimestamp"], int(i["metadata"]["resourceVersion"])))
        return str(last["metadata"]["name"])

    async def _configure_alertmanager(self) -> None:
        """Apply the documented Alertmanager configuration with a local token path."""
        folder = self.private / "alertmanager"
        shutil.copytree(MONITORING, folder)
        token = self.private / "checkout" / "token"
        (text,) = _CONFIGURATION.findall((ROOT / "docs" / "alertmanager.md").read_text())
        if _CREDENTIALS not in text:
            raise Failure(f"docs/alertmanager.md: the configuration does not use {_CREDENTIALS}")
        (folder / "alertmanager.yml").write_text(text.replace(_CREDENTIALS, str(token)))
        await _reload(folder)

    async def _closed(self) -> None:
        if found := (await run("kubectl", "get", "namespace", SHOP, "--ignore-not-found")).out:
            raise NotYet(found.splitlines()[-1])

    async def _reported(self) -> None:
        listed = (await run("kubectl", "get", "incidents", f"--namespace={SHOP}", "--output=json")).out
        found = [alert for incident in json.loads(listed)["items"] for alert in incident["spec"].get("alerts", [])]
        alerts = [alert["labels"]["alertname"] for alert in found]
        if not set(alerts) - {"Try"}:
            raise NotYet(f"alerts of Incidents: {', '.join(alerts) or 'none'}")


async def follow_tutorial(kubeconfig: Path, say: Teller) -> None:
    """Run the tutorial's blocks verbatim after `make try`. Its first block sets up the shell for the others."""
    setup, *steps = of_scene("first-hour")
    profile = kubeconfig.with_name("tutorial.sh")
    profile.write_text(setup.text)
    shell = Shell(kubeconfig, ROOT, environment={"BASH_ENV": str(profile)})
    for block in steps:
        say(f"{block}: {block.first}")
        try:
            print(await asyncio.to_thread(shell.run, block), flush=True)
        except (AssertionError, subprocess.TimeoutExpired) as error:
            raise Failure(str(error)) from error
    say(f"✓ {len(steps)} command blocks behave as documented")


async def _reload(folder: Path) -> None:
    await run(str(layout.HERE / "reload"), "--monitoring-config", str(folder))
