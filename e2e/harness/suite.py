"""Sets up the shared test environment and runs individual scenarios in it."""

import asyncio
import os
import shutil
import tempfile
import time
from collections.abc import Awaitable, Callable, Sequence
from contextlib import AsyncExitStack
from dataclasses import dataclass
from pathlib import Path

from e2e.harness import beside, chart, evidence, volume
from e2e.harness.api import INCIDENTS, Api, Json
from e2e.harness.audit import AuditLog
from e2e.harness.bundles import Recorded, Recorder
from e2e.harness.channels import Channels, channels
from e2e.harness.cluster import MARK, Cluster, have_outage_image, take_possession
from e2e.harness.identities import Identities
from e2e.harness.install import ALL_ACTIONS, install, uninstall
from e2e.harness.manifests import OUT
from e2e.harness.monitoring import Monitoring, of_local_cluster
from e2e.harness.operator import Operator, operator
from e2e.harness.people import MEMBERS, People, grant, grant_reporter, people
from e2e.harness.registry import EmptyRegistry
from e2e.harness.result import Result
from e2e.harness.scenario import Scenario, import_script
from e2e.harness.stage import Stage
from e2e.harness.waiting import Failure, SetupTimeout, Teller
from incident_commander.api.names import ANNOTATION_ROLLBACK, LABEL_MANAGED, OPERATOR_NAMESPACE

Script = Callable[[Stage], Awaitable[None]]

SCENARIO_SECONDS = 1200
"""The timeout of one scenario. A memory leak takes ten minutes to alert."""
_CLUSTER_SCOPED_PATHS = (
    f"{INCIDENTS}/notificationpolicies",
    f"{INCIDENTS}/remediationpolicies",
    f"{INCIDENTS}/runbooks",
    "/api/v1/nodes",
    "/api/v1/persistentvolumes",
    "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
    "/apis/rbac.authorization.k8s.io/v1/clusterroles",
    "/apis/storage.k8s.io/v1/storageclasses",
)
"""The cluster-scoped resources that scenarios create."""


@dataclass(frozen=True)
class Suite:
    """The environment that all scenarios share."""

    cluster: Cluster
    api: Api
    operator: Operator
    people: People
    monitoring: Monitoring
    audit: AuditLog | None
    missing_image: str
    channels: Channels | None
    """None unless a scenario needs notifications."""
    recorder: Recorder | None
    """If set, scenarios record bundles and nothing is remediated."""
    run: str
    """A namespace suffix unique to this run, because Alertmanager may still hold alerts from earlier runs."""
    say: Teller

    def namespace(self, scenario: Scenario) -> str:
        """Return the scenario's namespace."""
        return f"e2e-{scenario.name}-{self.run}"

    def stage(self, scenario: Scenario) -> Stage:
        """Create the scenario's ``Stage``."""
        variables = {
            "NAMESPACE": self.namespace(scenario),
            "NODE": self.namespace(scenario),
            "OTHER_NODE": f"{self.namespace(scenario)}-other",
            "IMAGE": self.cluster.image,
            "OUTAGE_IMAGE": self.cluster.outage_image,
            "MISSING_IMAGE": self.missing_image,
            "VOLUME": str(volume.place(self.namespace(scenario))),
        }
        return Stage(
            scenario,
            self.api,
            variables,
            self.say.named(scenario.name),
            self.operator,
            self.people,
            self.monitoring,
            channels=self.channels,
            recorder=self.recorder,
        )

    async def play(self, scenario: Scenario, slots: asyncio.Semaphore, script: Script | None = None) -> Result:
        """Run a scenario once a slot is free. ``script`` defaults to the one in its folder."""
        async with slots:
            return await self._play(scenario, script or import_script(scenario.folder).play)

    async def _play(self, scenario: Scenario, script: Script) -> Result:
        began = time.monotonic()
        stage = self.stage(scenario)
        result = Result(scenario)
        try:
            async with asyncio.timeout(SCENARIO_SECONDS):
                await script(stage)
                await stage.common_checks()
        except Recorded:
            result.recorded = True
        except (Failure, TimeoutError) as error:
            result.failure = str(error) or f"not done after {SCENARIO_SECONDS} s"
            result.setup_timed_out = isinstance(error, SetupTimeout)
            stage.say(f"FAILED: {result.failure.splitlines()[0]}")
        result.seconds = time.monotonic() - began
        result.checks = stage.checks
        await self._conclude(stage, result)
        if not result.failure:
            await self._delete_workloads(stage.namespace)
        stage.say(f"{result.verdict} after {result.seconds:.0f} s")
        return result

    async def _delete_workloads(self, namespace: str) -> None:
        """Free the node for later scenarios: together they would overload it."""
        for group, resource in (
            ("api/v1", "services"),
            ("apis/autoscaling/v2", "horizontalpodautoscalers"),
            ("apis/batch/v1", "cronjobs"),
            ("apis/apps/v1", "deployments"),
            ("apis/apps/v1", "statefulsets"),
        ):
            await self.api.delete(f"/{group}/namespaces/{namespace}/{resource}")

    async def _conclude(self, stage: Stage, result: Result) -> None:
        """Save the scenario's diagnostics, and print them if it failed."""
        try:
            found = await stage.incidents()
            # Sort dependent Incidents after their root cause.
            found.sort(key=lambda incident: bool(incident.get("status", {}).get("cascade")))
            result.incident = found[0] if found else None
            names = [incident["metadata"]["name"] for incident in found]
            if self.audit is not None and names:
                result.cost = self.audit.cost(
                    stage.namespace, names, OPERATOR_NAMESPACE, home=stage.home, nodes=stage.nodes
                )
            texts = await evidence.keep(stage, OUT / stage.scenario.name)
            if not result.failure and self.recorder is None:
                self._check_cost(stage, result, found)
        except Failure as error:
            result.failure = result.failure or str(error)
            texts = []
        if result.failure:
            story = evidence.timeline(result.incident) if result.incident is not None else "    (no Incident)"
            parts = [f"=== {stage.scenario.name} FAILED: {result.failure}", *texts, f"--- timeline\n{story}"]
            print("\n".join([*parts, await evidence.logs(stage)]), flush=True)

    def _check_cost(self, stage: Stage, result: Result, found: Sequence[Json]) -> None:
        """Assert that the workload writes recorded in the Incidents match the audit log."""
        if result.cost is None:
            return
        wanted = sum(_writes_recorded(incident) for incident in found)
        seen = [f"{w.what} {w.name}" for w in result.cost.to_workloads()]
        claim = f"the audit log shows {wanted} writes to workloads, as the Incident records"
        stage.check(len(seen) == wanted, claim, ", ".join(seen) or "none")


def _writes_recorded(incident: Json) -> int:
    """Count one write per applied step and two per undone step, unless there was nothing to undo."""
    attempts = incident.get("status", {}).get("execution", {}).get("attempts", [])
    steps = [step for attempt in attempts for step in attempt["steps"] if step["verb"] != "None"]
    irreversible = sum(step.get("reason") == "NothingToUndo" for step in steps)
    return sum({"Applied": 1, "Undone": 2}.get(step["outcome"], 0) for step in steps) - irreversible


async def prepare(
    stack: AsyncExitStack,
    cluster: Cluster,
    scenarios: Sequence[Scenario],
    say: Teller,
    *,
    by_chart: bool = False,
    bundles: Path | None = None,
) -> Suite:
    """Set up the environment and register its clean-up on the stack."""
    private, api, missing = await _connect(stack, cluster)
    await take_possession(api, OPERATOR_NAMESPACE, say)
    if not cluster.ours:
        stack.push_async_callback(_leave, api, say)
    identities = await Identities.of_current_cluster(api, private)
    await _remove_remains(api, cluster, say, by_chart=by_chart)
    # Start reading here to exclude requests from a terminating earlier installation.
    audit = AuditLog(cluster.audit_log) if cluster.audit_log is not None else None
    if by_chart:
        await chart.install(say, settings=[ALL_ACTIONS])
        running: Operator = chart.Release(api)
    else:
        say("installing CRDs, RBAC, admission policies, runbooks and agents")
        installation = await install(api, private, say)
    await delete_leftovers(api, say)
    users = await people(identities, cluster.kubeconfig, say)
    if cluster.local:
        monitoring = of_local_cluster(private)
    else:
        monitoring = await beside.start(stack, api, identities, OUT / "logs", say)
    destinations = None
    if any(scenario.messages for scenario in scenarios):
        destinations = await stack.enter_async_context(channels(api, private, MEMBERS))
    if not by_chart:
        settings = (
            {**destinations.settings, "INCIDENT_COMMANDER_ALERTMANAGER_URL": monitoring.alertmanager}
            if destinations
            else {}
        )
        running = await operator(identities, installation, OUT / "logs", monitoring.prometheus, settings)
    run = _create_run_id()
    recorder = Recorder(bundles, monitoring) if bundles is not None else None
    suite = Suite(cluster, api, running, users, monitoring, audit, missing, destinations, recorder, run, say)
    if any(scenario.outage_image for scenario in scenarios):
        await have_outage_image(cluster, say)
    namespaces = [suite.namespace(scenario) for scenario in scenarios]
    nodes = [node for scenario in scenarios for node in suite.stage(scenario).nodes]
    await api.apply([build_namespace(suite.namespace(scenario), scenario.rollback) for scenario in scenarios])
    homes = [*namespaces, OPERATOR_NAMESPACE] if nodes else namespaces
    await grant(api, homes)
    account = await grant_reporter(api, homes, OPERATOR_NAMESPACE)
    stack.push_async_callback(running.end)
    await running.start(say)
    token = await identities.token(OPERATOR_NAMESPACE, account)
    await monitoring.send_to_gateway(running.gateway, token, namespaces, nodes, running.scraped)
    stack.push_async_callback(monitoring.send_to_nobody)
    await monitoring.ready(say)
    return suite


async def attach(
    stack: AsyncExitStack, cluster: Cluster, scenarios: Sequence[Scenario], say: Teller, monitoring: Monitoring
) -> Suite:
    """Use an installed chart to which ``monitoring`` already sends the scenarios' alerts, and leave it installed."""
    private, api, missing = await _connect(stack, cluster)
    await delete_leftovers(api, say)
    if not os.environ.get("KEEP"):
        stack.push_async_callback(delete_leftovers, api, say)
    audit = AuditLog(cluster.audit_log) if cluster.audit_log is not None else None
    users = await people(await Identities.of_current_cluster(api, private), cluster.kubeconfig, say)
    release = chart.ExistingRelease(api)
    await release.ignore_earlier_restarts()
    suite = Suite(cluster, api, release, users, monitoring, audit, missing, None, None, _create_run_id(), say)
    namespaces = [suite.namespace(scenario) for scenario in scenarios]
    await api.apply([build_namespace(suite.namespace(scenario), scenario.rollback) for scenario in scenarios])
    await grant(api, namespaces)
    await release.start(say)
    await monitoring.ready(say)
    return suite


async def _connect(stack: AsyncExitStack, cluster: Cluster) -> tuple[Path, Api, str]:
    """Clear the reports, and return a private directory, an API client and the name of a missing image."""
    shutil.rmtree(OUT, ignore_errors=True)
    (OUT / "logs").mkdir(parents=True)
    private = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="incident-commander-e2e-")))
    api = await stack.enter_async_context(Api(private))
    missing = cluster.missing_image
    if missing is None:
        registry = await stack.enter_async_context(EmptyRegistry())
        missing = f"{registry.address}/shop/web:2.0.0"
    return private, api, missing


def _create_run_id() -> str:
    return f"{int(time.time()) % 36**4:04x}"


async def _remove_remains(api: Api, cluster: Cluster, say: Teller, *, by_chart: bool) -> None:
    """Remove earlier installations. Without the chart, plain manifests are kept and reapplied."""
    if not by_chart:
        await chart.remove_release(api, say)
        return
    if not cluster.local:
        raise Failure("--chart requires the local cluster; unset KUBECONFIG, or use `make e2e-kind`")
    await chart.have_image(say)
    await chart.make_room(api, say)
    await take_possession(api, OPERATOR_NAMESPACE, say)


async def delete_leftovers(api: Api, say: Teller) -> None:
    """Delete objects left by earlier runs, without waiting."""
    selector = ",".join(f"{key}={value}" for key, value in MARK.items())
    for kind in ("/api/v1/namespaces", *_CLUSTER_SCOPED_PATHS):
        for found in await api.items(kind, labelSelector=selector):
            if (name := found["metadata"]["name"]) != OPERATOR_NAMESPACE:
                say(f"removing {name}")
                await api.delete(f"{kind}/{name}")


async def _leave(api: Api, say: Teller) -> None:
    """Remove everything that the suite created in an existing cluster."""
    if os.environ.get("KEEP"):
        say("KEEP is set: the installation and the scenarios' namespaces stay")
        return
    await delete_leftovers(api, say)
    await beside.remove_account(api)
    await uninstall(api, say)


def build_namespace(name: str, rollback: str | None = "safe") -> Json:
    labels = {LABEL_MANAGED: "true", **MARK}
    metadata = {"name": name, "labels": labels, "annotations": {ANNOTATION_ROLLBACK: rollback} if rollback else {}}
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}
