"""Notification wiring for the coordinator. Each destination has a queue, so a slow one cannot block others."""

from functools import partial

from incident_commander._adapters.options import parse_address
from incident_commander._adapters.prometheus.alertmanager import fetch_alert_states, fetch_silences
from incident_commander._core.ports import Cluster, TakesFiles
from incident_commander._fixes.guards.undone_changes import AttributedHistory
from incident_commander._processes.coordinator.problem import problem_interest
from incident_commander._processes.coordinator.problem_monitor import ProblemMonitor
from incident_commander._processes.coordinator.relations.outages import Outages
from incident_commander._processes.coordinator.unusable_settings import InvalidSettingsReporter
from incident_commander._processes.notifier.delivery import Delivery
from incident_commander._processes.notifier.insights import InsightDelivery
from incident_commander._processes.notifier.links import PLACEHOLDERS, find_unknown_placeholders
from incident_commander._processes.notifier.policies import Policies, build_default_policy
from incident_commander._processes.notifier.reporting import Reporting, report_interest
from incident_commander._processes.notifier.schedule import Rules, build_watch_filter, find_idle_cursors
from incident_commander._processes.runtime.destinations import CONFIG_MAP
from incident_commander._processes.runtime.lease import LeaseHold
from incident_commander._processes.runtime.process import Process
from incident_commander._processes.runtime.report_file import ReportFiles
from incident_commander._processes.runtime.senders import build_senders, is_chat, is_pager
from incident_commander.api.incident import Incident
from incident_commander.api.reasons import Reason
from incident_commander.settings import PREFIX


class Notifying:
    """The notification destinations and the policies that route to them."""

    def __init__(self, process: Process, cluster: Cluster) -> None:
        settings = process.settings
        senders, problems = build_senders(settings)
        errors, links = list(problems.values()), dict(settings.notify_links)
        for name, address in settings.notify_links.items():
            if unknown := find_unknown_placeholders(address):
                known = ", ".join(f"{{{placeholder}}}" for placeholder in PLACEHOLDERS)
                errors.append(f"{PREFIX}NOTIFY_LINKS: {name} has {{{unknown[0]}}}; valid placeholders: {known}")
                del links[name]
        config_map = (settings.namespace, CONFIG_MAP)
        self._warnings = [
            InvalidSettingsReporter(cluster, process.clock, config_map, Reason.NOT_DELIVERED, f"At startup: {error}")
            for error in errors
        ]
        self._process = process
        alert_states = silences = None
        if settings.alertmanager_url:
            parse_address(settings.alertmanager_url, f"{PREFIX}ALERTMANAGER_URL")
            alert_states = partial(fetch_alert_states, settings.alertmanager_url, settings.prometheus_sigv4_region)
            silences = partial(fetch_silences, settings.alertmanager_url, settings.prometheus_sigv4_region)
        self._monitor = ProblemMonitor(
            cluster, process.metrics, process.clock, alert_states, process.settings.namespace, silences
        )
        self._policies = Policies(cluster, process.clock, build_default_policy(senders), self._get_problems)
        history = AttributedHistory(cluster, process.clock.now, settings.namespace)
        outages = Outages(cluster, process.clock)
        self._deliveries = {
            name: Delivery(
                name,
                destination,
                cluster=cluster,
                clock=process.clock,
                telemetry=process.telemetry,
                rules=self._get_rules,
                links=links,
                history=history,
                read_outage=outages.list_others if is_pager(destination) else None,
            )
            for name, destination in senders.items()
        }
        self._insights = {
            name: InsightDelivery(
                name, destination, cluster, process.clock, self._get_rules, is_chat=is_chat(destination)
            )
            for name, destination in senders.items()
            if is_chat(destination) or settings.language_models_file or settings.memory_store
        }
        files = ReportFiles(cluster, process.metrics, history, process.clock, settings.namespace)
        self._reports = {
            name: Reporting(
                name, destination, cluster=cluster, clock=process.clock, rules=self._get_rules, write=files.write
            )
            for name, destination in senders.items()
            if isinstance(destination, TakesFiles)
        }

    @property
    def destinations(self) -> tuple[str, ...]:
        """The destination names."""
        return tuple(self._deliveries)

    def get_audience(self, incident: Incident) -> frozenset[str]:
        """Return the names of the policies that route an Incident. Until they are read, each namespace has its own."""
        rules = self._get_rules()
        if rules is None:
            return frozenset({f"namespace/{incident.metadata.namespace}"})
        return frozenset(policy.metadata.name for policy in rules.select_policies(incident))

    def settled(self, incident: Incident) -> dict[str, int]:
        """Return the new timeline position of each destination that has no notification to send for the Incident.

        The result is empty until the notification policies are loaded.
        """
        rules = self._get_rules()
        return (
            find_idle_cursors(rules, incident, self._deliveries, self._process.clock.now()) if rules is not None else {}
        )

    def begin(self, lease: LeaseHold) -> None:
        """Register the notification workers, which run while the coordinator's Lease is held.

        Policies are read even without destinations, so that their status reports the problem.
        """
        self._process.repeat("notification-policies", self._policies.read, lease)
        for index, warning in enumerate(self._warnings):
            self._process.repeat(f"notification-settings-{index}", warning.report, lease)
        if self._deliveries:
            self._process.add("problem-monitor", self._monitor.reconcile, problem_interest, lease)
        for name, delivery in self._deliveries.items():
            self._process.add(f"notifier-{name}", delivery.reconcile, build_watch_filter(name, self._get_rules), lease)
        for name, insights in self._insights.items():
            self._process.add(f"insights-{name}", insights.reconcile, insights.interest, lease)
        for name, reporting in self._reports.items():
            self._process.add(f"reports-{name}", reporting.reconcile, report_interest(name), lease)

    def _get_rules(self) -> Rules | None:
        return self._policies.rules

    def _get_problems(self) -> dict[str, str]:
        return {name: delivery.problem for name, delivery in self._deliveries.items()}
