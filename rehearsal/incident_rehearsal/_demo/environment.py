"""The demo's cluster: nodes, alerting rules, storage and the installed operator."""

from dataclasses import replace
from datetime import datetime

from incident_agents._voters.agent import Agent
from incident_commander._facts.forecasting.catalogue import load_catalogue
from incident_commander._processes.coordinator.accounts import ImpactRecorder
from incident_commander._processes.coordinator.policy_status import PolicyReviewer
from incident_commander._processes.gateway.predictions import PredictionReceiver
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander._processes.scanner.config import ScannerConfig
from incident_commander._processes.scanner.scan import Scanner
from incident_commander.api import kinds
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.policy import Mode
from incident_commander.api.role import Role
from incident_rehearsal._simulator.byzantine import Lie, LyingAgent
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.dataplane.volumes import Volumes
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.objects import kube_time, name_of
from incident_rehearsal._simulator.prometheus.rules import DEFAULT_RULES, Rule
from incident_rehearsal._simulator.system import COORDINATOR, GATEWAY, RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

STORAGE_CLASS = "standard"
LYING_ROLE = Role.PREDICTION
_NODE_COUNT = 4
_HEARTBEAT_SECONDS = 15
_WORKLOAD_ALERTS = {"KubePodCrashLooping", "KubeHpaMaxedOut", "ContainerMemoryNearLimit", "ContainerOOMKilled"}
_ERROR_RATIO = (
    'sum by (namespace, pod) (rate(http_requests_total{{code="503",{}}}[1m])) '
    "/ sum by (namespace, pod) (rate(http_requests_total[1m])) > 0.1"
)
_ERROR_SUMMARY = "More than 10% of the requests to {{ $labels.namespace }}/{{ $labels.pod }} fail"
_RULES = (
    *(rule for rule in DEFAULT_RULES if rule.alert in _WORKLOAD_ALERTS),
    Rule("HighErrorRate", _ERROR_RATIO.format('container!="search"'), 120.0, "critical", _ERROR_SUMMARY),
    Rule("SearchErrorRate", _ERROR_RATIO.format('container="search"'), 420.0, "critical", _ERROR_SUMMARY),
)
_SEARCH_RUNBOOK = {
    "description": "The search team allows blocking its crawler when the search service is overloaded.",
    "match": {
        "causes": ["TrafficSurge", "CPUThrottled", "CPUSaturated"],
        "kinds": ["Deployment"],
        "alerts": ["SearchErrorRate"],
        "minConfidence": 60,
    },
    "priority": 300,
    "steps": [
        {
            "name": "block-crawler",
            "action": "LimitTraffic",
            "actOn": "Object",
            "parameters": {"clientNamespace": "${object.namespace}", "clientLabel": "app=crawler"},
        }
    ],
}
"""Names the client, so that voters without logs can also confirm it."""
_POLICY_FIELDS = {
    "prevention": Mode.APPROVE,
    "release_grace_seconds": 0,
    "network_policies": "Enforced",
    "limits": {"maxVolume": "100Gi", "maxConcurrent": 10, "maxPerHour": 100},
    "verification": {"windowSeconds": 240, "pollSeconds": 30},
    "approval": {"expiresAfterSeconds": 86400},
}


class Environment:
    """A cluster without applications. All environments share the agents' keys, so Incidents can be copied."""

    def __init__(self, seed: int, start: datetime) -> None:
        rules = [replace(rule, runbook_url=f"https://runbooks.example.com/{rule.alert}") for rule in _RULES]
        self.world = world = World(seed, rules=rules, start=start)
        self.volumes = Volumes(world)
        Traffic(world)
        for number in range(1, _NODE_COUNT + 1):
            world.add_node(f"node-{number}", cpu="16", memory="64Gi")
        storage_class = {"provisioner": "disk.csi.example", "allowVolumeExpansion": True}
        world.apply(kinds.STORAGE_CLASS, None, {"metadata": {"name": STORAGE_CLASS}, **storage_class})
        world.apply(kinds.RUNBOOK, None, {"metadata": {"name": "protect-search"}, "spec": _SEARCH_RUNBOOK})
        self._lied_about: set[str] = set()
        sensitive = {"namespaces": ["checkout*", "payments*", "pricing*"]}
        policies = [
            build_policy(Mode.AUTO, name="default", **_POLICY_FIELDS),
            build_policy(Mode.APPROVE, name="revenue-critical", match=sensitive, **_POLICY_FIELDS),
        ]
        self.system = RehearsedSystem(
            world, policies=policies, key_seed=0, wrap_agent=self._wrap_agent, fix_proposals=True
        )
        cluster, metrics = world.cluster(service_account(COORDINATOR)), world.metrics(service_account(COORDINATOR))
        self.system.engine.add("accounts", lambda: ImpactRecorder(cluster, metrics, world.clock, OPERATOR_NAMESPACE))
        self.policy_reviewer = PolicyReviewer(cluster, world.clock)
        world.clock.every(_HEARTBEAT_SECONDS, self._renew_leases)

    def build_scanner(self, namespace: str) -> Scanner:
        """Build a scanner that forecasts a namespace's volumes and opens predicted Incidents."""
        world = self.world
        gateway = PredictionReceiver(world.cluster(service_account(GATEWAY)), world.clock, GatewaySettings())
        others = [resource.name for resource in load_catalogue() if resource.name != "volume"]
        return Scanner(
            world.metrics(), world.clock, gateway.receive, ScannerConfig(namespaces=[namespace], exclude=others)
        )

    def compromise_agent(self, namespace: str) -> None:
        """Make one agent lie about a namespace. An earlier quarantine is lifted first, as an administrator would."""
        agent = self.world.api.get(kinds.AGENT, None, LYING_ROLE.value)
        self.world.api.change_status(kinds.AGENT, agent, {})
        self._lied_about.add(namespace)
        # Otherwise the round may be decided before the false vote is cast.
        self.system.engine.components[LYING_ROLE.value].runs_first = True

    def remove_workloads(self, namespace: str) -> None:
        """Delete a namespace's applications and keep its Incidents."""
        for kind in (kinds.HORIZONTAL_POD_AUTOSCALER, kinds.DEPLOYMENT, kinds.SERVICE, kinds.PERSISTENT_VOLUME_CLAIM):
            for obj in self.world.api.store.scan(kind, namespace):
                self.world.api.delete(kind, namespace, name_of(obj))

    def _wrap_agent(self, agent: Agent) -> Agent:
        """Make one agent cite false evidence in the namespaces passed to ``compromise_agent``."""
        if agent.role is not LYING_ROLE:
            return agent
        return LyingAgent(agent, self.world.api.store, Lie.FALSE_EVIDENCE, self._lied_about)

    def _renew_leases(self) -> None:
        """Write each agent's heartbeat Lease, which simulated agents do not renew themselves."""
        spec = {"renewTime": kube_time(self.world.clock.now()), "leaseDurationSeconds": 3 * _HEARTBEAT_SECONDS}
        for name in (f"agent-{role.value}" for role in Role):
            metadata = {"name": name, "namespace": OPERATOR_NAMESPACE, "uid": name}
            lease = kinds.LEASE.body(metadata=metadata, spec={**spec, "holderIdentity": name})
            self.world.api.store.put(kinds.LEASE, lease)
