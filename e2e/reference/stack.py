"""Starts what all trials share: the cluster, monitoring and the operator with two gateway replicas."""

import asyncio
import itertools
import json
import os
import secrets
import shutil
import tempfile
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import AsyncExitStack
from dataclasses import dataclass, replace
from pathlib import Path

import aiohttp

from e2e.harness.api import Api, Json
from e2e.harness.audit import AuditLog
from e2e.harness.cluster import bring_up, take_down, take_possession
from e2e.harness.identities import Identities
from e2e.harness.install import ALL_ACTIONS, install, render_opt_ins
from e2e.harness.manifests import ROOT
from e2e.harness.monitoring import Monitoring
from e2e.harness.operator import Processes, operator
from e2e.harness.people import grant_reporter
from e2e.harness.processes import Program
from e2e.harness.registry import EmptyRegistry
from e2e.harness.scanner import run_detector
from e2e.harness.suite import build_namespace, delete_leftovers
from e2e.harness.waiting import Failure, Teller, meanwhile
from e2e.reference import builds, monitoring, volumes
from e2e.reference.cases import Case
from e2e.reference.policy import build_reference_policy
from e2e.reference.relay import Relay
from incident_commander._processes.runtime.investigator import AUDIENCE
from incident_commander.api.names import OPERATOR_NAMESPACE
from tests.ports import free_port

OUT = ROOT / "out" / "reference"


@dataclass(frozen=True)
class Stack:
    """The running reference stack."""

    api: Api
    session: aiohttp.ClientSession
    monitoring: Monitoring
    operator: Processes
    relay: Relay
    audit: AuditLog
    registry: str
    say: Teller
    suffixes: Iterator[str]
    identities: Identities

    async def create_namespace(self, prefix: str) -> str:
        """Create a namespace whose alerts reach the operator. Its prefix selects a policy and reveals no fault."""
        name = self.reserve_namespace(prefix)
        await self.create_reserved_namespace(name)
        return name

    def reserve_namespace(self, prefix: str) -> str:
        """Return an unused name, for a policy that must list the namespace before it exists."""
        return f"{prefix}-{next(self.suffixes)}"

    async def create_reserved_namespace(self, name: str, rollback: str | None = "safe") -> None:
        await self.api.apply([build_namespace(name, rollback)])
        await grant_reporter(self.api, [name], OPERATOR_NAMESPACE)


async def start_stack(
    exits: AsyncExitStack,
    cases: Sequence[Case],
    rules: list[Json],
    out: Path,
    window_seconds: int | None = None,
    *,
    models: Path | None = None,
    prometheus_cpu: str | None = None,
    with_operator: bool = True,
    configure: Callable[[Processes, Identities, Monitoring], Awaitable[Processes]] | None = None,
) -> Stack:
    """Start the stack and register its clean-up. ``out`` is emptied and receives the logs.

    ``models`` is a file of language models, and adds an investigator that proposes fixes.
    ``prometheus_cpu`` replaces Prometheus's CPU request, which is low so that all reference cases fit on two cores.
    ``configure`` returns the operator's processes with a suite's own settings, before they start.
    """
    say = Teller()
    shutil.rmtree(out, ignore_errors=True)
    (logs := out / "logs").mkdir(parents=True)
    os.environ.setdefault("E2E_CADVISOR_INTERVAL", "20s")
    cluster = await bring_up(say, addons=("alertmanager", "kube-state-metrics"))
    exits.push_async_callback(take_down, cluster, say)
    if not cluster.local or cluster.audit_log is None:
        raise Failure("the reference stack needs the local cluster; unset KUBECONFIG")
    private = Path(exits.enter_context(tempfile.TemporaryDirectory(prefix="incident-commander-reference-")))
    api = await exits.enter_async_context(Api(private))
    # Without keep-alive, each request passes through the Service's current endpoints.
    session = await exits.enter_async_context(aiohttp.ClientSession(connector=aiohttp.TCPConnector(force_close=True)))
    registry = await exits.enter_async_context(EmptyRegistry())
    await take_possession(api, OPERATOR_NAMESPACE, say)
    monitors, installation, _ = await asyncio.gather(
        monitoring.start(exits, api, rules, private, logs, say, prometheus_cpu),
        install(api, private, say),
        asyncio.to_thread(builds.load_case_images, cases),
    )
    await delete_leftovers(api, say)
    await exits.enter_async_context(meanwhile(volumes.provision(api)))
    policy = build_reference_policy()
    if window_seconds is not None:
        policy["spec"].setdefault("verification", {})["windowSeconds"] = window_seconds
    await api.apply([policy])

    relay = Relay(session)
    identities = await Identities.of_current_cluster(api, private)
    destinations = private / "relay-destinations.json"
    destinations.write_text(json.dumps({"webhook": {"type": "webhook", "url": f"{relay.url}/pages"}}))
    settings = {"INCIDENT_COMMANDER_NOTIFY_DESTINATIONS_FILE": str(destinations)}
    processes = _add_gateway_replica(await operator(identities, installation, logs, monitors.prometheus, settings))
    if configure:
        processes = await configure(processes, identities, monitors)
    if models:
        processes = await _add_investigator(processes, identities, models)
    account = await grant_reporter(api, [OPERATOR_NAMESPACE], OPERATOR_NAMESPACE)
    gateways = [f"http://{address}" for name, address in processes.addresses.items() if name.startswith("gateway")]
    await exits.enter_async_context(relay.serve(gateways, await identities.token(OPERATOR_NAMESPACE, account)))
    exits.push_async_callback(processes.end)
    if with_operator:
        await processes.start(say)
    run_id = secrets.token_hex(2)
    suffixes = (f"{run_id}-{index:02}" for index in itertools.count())
    if with_operator:
        await monitoring.route_alerts(monitors, f"{relay.url}/alerts", f".+-{run_id}-.+")
        exits.push_async_callback(monitors.send_to_nobody)
    return Stack(
        api,
        session,
        monitors,
        processes,
        relay,
        AuditLog(cluster.audit_log),
        registry.address,
        say,
        suffixes,
        identities,
    )


async def start_detector(exits: AsyncExitStack, stack: Stack, log: Path) -> None:
    """Run the detector with release and change analysis. The clean-up fails if it or the operator has exited."""
    alertmanager, prometheus = stack.monitoring.alertmanager, stack.monitoring.prometheus
    detector = await exits.enter_async_context(
        run_detector(stack.api, stack.operator.gateway, alertmanager, log, prometheus=prometheus)
    )
    exits.callback(detector.check)
    exits.push_async_callback(stack.operator.alive)


async def _add_investigator(processes: Processes, identities: Identities, models: Path) -> Processes:
    name, address, coordinator = "investigator", f"127.0.0.1:{free_port()}", processes.programs["coordinator"]
    # Only RBAC and admission are rendered, but the chart requires a model.
    model = "languageModels.models.any.type=bedrock,languageModels.models.any.region=us-east-1"
    switches = "investigator.enabled=true,investigator.proposeFixes=true"
    await identities.api.apply(render_opt_ins(ALL_ACTIONS, switches, model))
    token = identities.folder / "investigator.token"
    token.write_text(await identities.token(OPERATOR_NAMESPACE, "coordinator", AUDIENCE))

    def build_environment(**settings: object) -> dict[str, str]:
        settings |= {"LANGUAGE_MODELS_FILE": models, "INVESTIGATOR_PROPOSES": "true"}
        settings["INVESTIGATION_SECONDS"] = os.environ.get("INCIDENT_COMMANDER_INVESTIGATION_SECONDS", "")
        return {**coordinator.environment, **{f"INCIDENT_COMMANDER_{key}": str(settings[key]) for key in settings}}

    own = build_environment(KUBECONFIG=await identities.service_account(OPERATOR_NAMESPACE, name), HEALTH_BIND=address)
    calling = build_environment(INVESTIGATOR_URL=f"http://{address}", INVESTIGATOR_TOKEN_FILE=token)
    programs = {
        name: Program(name, [coordinator.command[0], name], own, coordinator.log.with_stem(name)),
        "coordinator": replace(coordinator, environment=calling),
    }
    return Processes({**processes.programs, **programs}, {**processes.addresses, name: address})


def _add_gateway_replica(processes: Processes) -> Processes:
    name, address, first = "gateway-2", f"127.0.0.1:{free_port()}", processes.programs["gateway"]
    environment = {**first.environment, "INCIDENT_COMMANDER_GATEWAY_BIND": address}
    second = replace(first, name=name, environment=environment, log=first.log.with_stem(name))
    return Processes({**processes.programs, name: second}, {**processes.addresses, name: address})
