"""An index of the names, hosts and addresses under which a cluster's workloads are known.

Every lookup returns all matches: workloads, or a Service that does not select exactly one.
"""

import re
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Mapping
from functools import cached_property

from incident_commander._core.ports import Object
from incident_commander._facts.intake.subjects import summaries
from incident_commander._facts.intake.subjects.hosts import Location
from incident_commander._facts.intake.subjects.summaries import Key, Rule
from incident_commander._facts.intake.target import suggested_owners
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.queues.bindings import list_bindings
from incident_commander.api import kinds

_APP_LABELS = ("app", "app.kubernetes.io/name", "k8s-app", "service.istio.io/canonical-name")
_SERVICE_HOST = re.compile(r"(?:[^.]+\.)??([^.]+)\.([^.]+)(?:\.svc(?!\.clusterset)(?:\..*)?)")
_UPSTREAM_PREFIX = re.compile(r"(?:.*[^-a-z0-9]|(?:web|websecure|https?|httproute|upstream|k8s)-)?")
_UPSTREAM_SUFFIX = re.compile(r"$|[^-]|-(?:\d+|[0-9a-f]{10,}|https?|grpc)\b|-\*")
_MAX_UPSTREAM_WORDS = 16
_API_SERVICE = Key(kinds.SERVICE, "default", "kubernetes")


class ClusterIndex:
    """Add all objects before the first lookup."""

    def __init__(self) -> None:
        self.namespaces: set[str] = set()
        """The namespaces that have a workload."""
        self.images: dict[Key, str] = {}
        self.exporters: dict[Key, set[str]] = {}
        """The configured hosts of each workload that runs only an exporter."""
        self._names: dict[str, list[Key]] = defaultdict(list)
        self._aliases: dict[str, list[Key]] = defaultdict(list)
        self._upstreams: dict[str, list[Key]] = defaultdict(list)
        self._groups: dict[str, list[Key]] = defaultdict(list)
        self._queue_namespaces: dict[str, set[str]] = defaultdict(set)
        self._addresses: dict[str, list[Key]] = defaultdict(list)
        self._pod_labels: dict[tuple[str, str, str], list[Key]] = defaultdict(list)
        self._selectors: dict[Key, Mapping[str, str]] = {}
        self._routes: dict[Key, list[Rule]] = {}
        self._hosts: dict[str, list[Rule]] = defaultdict(list)
        self._idle: set[Key] = set()

    def add(self, kind: kinds.Kind, obj: Object) -> None:
        """Index a workload, Service, Ingress or HTTPRoute."""
        key = Key(kind, fields.namespace(obj), fields.name(obj))
        if key == _API_SERVICE:
            return
        self._names[key.name].append(key)
        self._upstreams[f"{key.namespace}-{key.name}".replace(".", "-")].append(key)
        if kind == kinds.SERVICE:
            self._add_service(key, obj)
        elif kind in (kinds.INGRESS, kinds.HTTP_ROUTE):
            self._routes[key] = list(summaries.iter_route_rules(obj))
            for rule in self._routes[key]:
                self._hosts[rule.host].append(rule)
        else:
            self._add_workload(key, obj)

    def _add_service(self, key: Key, service: Object) -> None:
        self._selectors[key] = fields.strings(service, "spec", "selector")
        for port in fields.items(service, "spec", "ports"):
            # Kong's upstreams and Emissary's clusters put the namespace second.
            self._upstreams[f"{key.name}-{key.namespace}-{port.get('port')}"].append(key)
            if name := fields.text(port, "name"):
                self._upstreams[f"{key.namespace}-{key.name}-{name}"].append(key)
        balancers = fields.items(service, "status", "loadBalancer", "ingress")
        public = (fields.text(entry, "ip") or fields.text(entry, "hostname") for entry in balancers)
        for address in filter(None, (fields.text(service, "spec", "clusterIP"), *public)):
            self._addresses[address].append(key)

    def _add_workload(self, key: Key, workload: Object) -> None:
        self.namespaces.add(key.namespace)
        labels = get_pod_labels(workload)
        for label, value in labels.items():
            self._pod_labels[key.namespace, label, value].append(key)
        for alias in {*filter(None, map(labels.get, _APP_LABELS)), *summaries.list_service_names(workload)}:
            self._aliases[_normalise(alias)].append(key)
        if fields.integer(workload, "spec", "replicas") == 0:
            self._idle.add(key)
        images = summaries.list_images(workload)
        self.images[key] = " ".join(images)
        if "exporter" in key.name or (images and all("exporter" in image for image in images)):
            self.exporters[key] = summaries.list_configured_hosts(workload)
        else:
            for group in summaries.list_consumer_groups(workload):
                self._groups[group].append(key)
            for binding in list_bindings(workload, ()):
                self._queue_namespaces[binding.queue or binding.group].add(key.namespace)

    def list_backends(self, key: Key) -> set[Key]:
        """Return the workloads that a Service selects, without those scaled to zero if another one runs."""
        selector = self._selectors.get(key, {})
        matches = [set(self._pod_labels.get((key.namespace, *pair), ())) for pair in selector.items()]
        selected = set.intersection(*matches) if matches else set()
        return selected - self._idle or selected

    def find_name(self, name: str, namespace: str, *, prefer_service: bool = False) -> set[Key]:
        """Look up a workload, Service or application name. Each namespace contributes its best match."""
        names = self._expand(_normalise(name))
        named = [key for entry in names for key in self._names.get(entry, ())]
        workloads, services = [key for key in named if key in self.images], self._resolve_services(named)
        aliased = [key for entry in names for key in self._aliases.get(entry, ())]
        matches: set[Key] = set()
        for tier in (services, workloads, aliased) if prefer_service else (workloads, services, aliased):
            matched = {key.namespace for key in matches}
            matches |= {key for key in _within(tier, namespace) if key.namespace not in matched}
        return matches

    def find_pod_owner(self, pod: str, namespace: str) -> set[Key]:
        """Return the workloads that generate such a pod name."""
        if pod.endswith("*"):
            names = (pod.rstrip("-*"), *self._expand(pod))
            return _within(
                (key for name in names for key in self._names.get(name, ()) if key in self.images), namespace
            )
        owners = (
            key
            for kind, name in suggested_owners(pod)
            for key in self._names.get(name, ())
            if kind == (kinds.DEPLOYMENT if key.kind == kinds.ROLLOUT else key.kind)
        )
        return _within(owners, namespace)

    def find_route(self, name: str, namespace: str, path: str) -> set[Key]:
        """Return the backends of the Ingresses and HTTPRoutes of that name."""
        routes = _within(self._names.get(name, ()), namespace)
        return {key for route in routes for key in self._follow_rules(self._routes.get(route, []), path)}

    def find_consumers(self, group: str, namespace: str) -> set[Key]:
        """Return the workloads that are configured with a consumer group."""
        return _within(self._groups.get(group, ()), namespace)

    def list_queue_namespaces(self, names: Iterable[str]) -> set[str]:
        """Return the namespaces in which a workload's own settings name one of these queues or consumer groups."""
        return {namespace for name in names if name for namespace in self._queue_namespaces.get(name, ())}

    def find_host(self, location: Location, namespace: str) -> set[Key]:
        """Look up a public host, or a Service's address or DNS name as a pod in ``namespace`` would resolve it."""
        host = location.host
        wildcard = f"*.{host.partition('.')[2]}" if location.port in ("", "80", "443") else host
        if rules := self._hosts.get(host) or self._hosts.get(wildcard):
            return self._follow_rules(rules, location.path)
        if host in self._addresses:
            return self._resolve_services(self._addresses[host])
        match = _SERVICE_HOST.fullmatch(host) or _SERVICE_HOST.fullmatch(f"{host}.svc")
        if match and (services := self._resolve_services([Key(kinds.SERVICE, match[2], match[1])])):
            return services
        pod, _, service = host.rpartition(".")
        services = self._resolve_services(_within(self._names.get(service, ()), namespace))
        return services & self.find_pod_owner(pod, namespace) if pod else services

    def find_upstream(self, text: str) -> set[Key]:
        """Look up a proxy's name for a backend: a namespace and an object name, with any separators.

        Hyphens also occur within names, so a hyphen may be followed only by a port, a hash or a route's details.
        """
        text = text.lower().replace("_svc_", "_")
        words = list(re.finditer("[a-z0-9]+", text))[:_MAX_UPSTREAM_WORDS]
        for start in (i for i, word in enumerate(words) if _UPSTREAM_PREFIX.fullmatch(text, 0, word.start())):
            for end in range(len(words), start + 1, -1):
                keys = self._upstreams.get("-".join(word[0] for word in words[start:end]), [])
                rest = text[words[end - 1].end() :]
                rules = [rule for key in keys for rule in self._routes.get(key, ())]
                if not _UPSTREAM_SUFFIX.match(rest):
                    keys, rules = [], [rule for rule in rules if _is_route_suffix(rest, rule)]
                routed, direct = self._follow_rules(rules, ""), self._resolve_services(keys)
                matches = routed or direct if text.startswith("httproute") else direct or routed
                if matches := matches or {key for key in keys if key in self.images}:
                    return matches
        return set()

    def _follow_rules(self, rules: list[Rule], path: str) -> set[Key]:
        """Return the backends of each host's longest matching path, or of all rules if the path is unknown."""
        if path:
            rules = sorted((rule for rule in rules if rule.matches(path)), key=lambda r: (r.is_exact, len(r.path)))
            best = {rule.host: (rule.is_exact, rule.path) for rule in rules}
            rules = [rule for rule in rules if best[rule.host] == (rule.is_exact, rule.path)]
        # A missing backend remains a match: it may be the one that fails.
        return {key for rule in rules for key in self._resolve_services([rule.service]) or [rule.service]}

    def _resolve_services(self, keys: Iterable[Key]) -> set[Key]:
        """Return the Services among ``keys``, each replaced by its workload if it has exactly one."""
        backends = {key: self.list_backends(key) for key in keys if key in self._selectors}
        return {selected.pop() if len(selected) == 1 else key for key, selected in backends.items()}

    def _expand(self, name: str) -> list[str]:
        """Return the name, or all names with that prefix if it ends in ``*``."""
        if not name.endswith("*"):
            return [name]
        names = self._sorted_names
        return names[bisect_left(names, name[:-1]) : bisect_left(names, f"{name[:-1]}~")]

    @cached_property
    def _sorted_names(self) -> list[str]:
        return sorted(self._names)


def get_pod_labels(workload: Object) -> dict[str, str]:
    """Return the labels of a workload's pods. A Rollout with a ``workloadRef`` has only a selector."""
    labels = fields.strings(workload, "spec", "template", "metadata", "labels")
    return labels or fields.strings(workload, "spec", "selector", "matchLabels")


def _is_route_suffix(text: str, rule: Rule) -> bool:
    """Return True if the text continues a route's name with its host or Gateway, as Traefik's routers do."""
    return text.startswith("-gw-") or (
        bool(rule.host) and text.replace(".", "-").startswith(f"-{rule.host}".replace(".", "-"))
    )


def _normalise(name: str) -> str:
    return name.lower().replace("_", "-")


def _within(keys: Iterable[Key], namespace: str) -> set[Key]:
    return {key for key in keys if namespace in ("", key.namespace)}
