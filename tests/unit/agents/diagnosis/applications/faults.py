"""What may go wrong in any of the applications, with its truth: the cause and the object that a person would name."""

from collections.abc import Callable
from dataclasses import dataclass, replace

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis import builders as b
from tests.unit.agents.diagnosis.applications.world import World


@dataclass(frozen=True)
class Truth:
    """Any of the causes, at the object of that name."""

    causes: frozenset[Cause]
    name: str


Fault = Callable[[World], Truth]


def _truth(name: str, *causes: Cause) -> Truth:
    return Truth(frozenset(causes), name)


def _victim(world: World) -> str:
    """A part in the middle: it is called, and calls others."""
    return world.of.parts[1].name


def _caller(world: World) -> tuple[str, str]:
    """Who calls another program, and what he calls it by."""
    for part in world.of.parts[1:]:
        for called in part.calls:
            if not world.parts[called].store and len(world.callers(called)) > 1:
                return part.name, world.parts[called].does
    raise LookupError(world.of.name)


def _upstream_fails(world: World, name: str) -> None:
    """Who calls a part that answers with errors says so."""
    for caller in world.callers(name):
        world.said.setdefault(caller, []).append(
            f'ERROR "GET /{world.parts[name].does}/17 HTTP/1.1" 500 upstream answered 500'
        )


def _misrouted(world: World, **change: object) -> tuple[str, str]:
    route = world.routes[1]
    world.routes[1] = replace(route, **change)  # type: ignore[arg-type]
    return world.entry.name, route.path[1:]


def route_to_another(world: World) -> Truth:
    """The wrong service does not know the path, and says so."""
    wrong = world.routes[2]
    gateway, path = _misrouted(world, host=wrong.host, port=wrong.port)
    world.complain(wrong.host.split(".")[0], "unknown", wrong.host, wrong.port, path)
    return _truth(gateway, Cause.GATEWAY_MISROUTED)


def route_to_another_silently(world: World) -> Truth:
    """Nobody logs requests that he does not know."""
    wrong = world.routes[2]
    gateway, _ = _misrouted(world, host=wrong.host, port=wrong.port)
    return _truth(gateway, Cause.GATEWAY_MISROUTED)


def route_to_nobody(world: World) -> Truth:
    """A host that does not exist."""
    gateway, path = _misrouted(world, host="backend-v2")
    world.complain(gateway, "unresolved", "backend-v2", world.routes[1].port, path)
    return _truth(gateway, Cause.GATEWAY_MISROUTED)


def route_to_another_port(world: World) -> Truth:
    """A port that the Service does not offer."""
    gateway, path = _misrouted(world, port=9999)
    world.complain(gateway, "unconnected", world.routes[1].host, 9999, path)
    return _truth(gateway, Cause.GATEWAY_MISROUTED)


def _asks_elsewhere(world: World, **spec: object) -> Truth:
    name = _victim(world)
    world.specs[name] = dict(spec)
    for link in world.links[name]:
        world.complain(name, "unresolved", link.host, link.port, link.does)
    _upstream_fails(world, name)
    return _truth(name, Cause.DNS_RESOLUTION_FAILURE)


def resolver_of_the_node(world: World) -> Truth:
    """dnsPolicy: Default."""
    return _asks_elsewhere(world, dnsPolicy="Default")


def resolver_of_its_own(world: World) -> Truth:
    """dnsPolicy: None with a public name server."""
    return _asks_elsewhere(world, dnsPolicy="None", dnsConfig={"nameservers": ["203.0.113.53"]})


def without_search_domains(world: World) -> Truth:
    """The cluster's server, but none of its search domains: short names are no names."""
    return _asks_elsewhere(
        world, dnsPolicy="None", dnsConfig={"nameservers": ["10.96.0.10"], "searches": ["example.com"]}
    )


def too_few_dots(world: World) -> Truth:
    """ndots 0 and a search list that lacks the cluster."""
    return _asks_elsewhere(world, dnsConfig={"options": [{"name": "ndots", "value": "0"}]}, dnsPolicy="ClusterFirst")


def hosts_file(world: World) -> Truth:
    """hostAliases give one dependency another address."""
    name = _victim(world)
    link = world.links[name][0]
    world.specs[name] = {"hostAliases": [{"ip": "192.0.2.7", "hostnames": [link.host]}]}
    world.complain(name, "unconnected", link.host, link.port, link.does)
    _upstream_fails(world, name)
    return _truth(name, Cause.DNS_RESOLUTION_FAILURE)


def unresolved_in_one(world: World) -> Truth:
    """Nothing of the pod says why: its own resolver file was changed in the container."""
    return _asks_elsewhere(world)


def quoted_by_callers(world: World) -> Truth:
    """Who calls it logs what it answers: the very words of its own log."""
    truth = _asks_elsewhere(world, dnsPolicy="Default")
    for caller in world.callers(truth.name):
        world.said[caller] += [f"ERROR upstream answered 500: {line}" for line in world.said[truth.name][:2]]
    return truth


def beside_a_name_that_never_resolves(world: World) -> Truth:
    """Another one has always failed to find who collects traces."""
    world.complain(world.of.parts[2].name, "unresolved", "otel-collector", 4317, "v1/traces")
    return _asks_elsewhere(world, dnsPolicy="None", dnsConfig={"nameservers": ["203.0.113.53"]})


def _wrong_address(world: World, how: str, **change: object) -> Truth:
    name, does = _caller(world)
    link = world.give(name, does, **change)
    world.complain(name, how, link.host, link.port, does)
    _upstream_fails(world, name)
    return _truth(name, Cause.DEPENDENCY_ADDRESS_WRONG)


def typing_error(world: World) -> Truth:
    """Two letters are swapped."""
    name, does = _caller(world)
    host = next(one.host for one in world.links[name] if one.does == does)
    return _wrong_address(world, "unresolved", host=host[0] + host[2] + host[1] + host[3:])


def wrong_port(world: World) -> Truth:
    """The Service does not offer it."""
    return _wrong_address(world, "unconnected", port=9090)


def wrong_namespace(world: World) -> Truth:
    """A namespace that has no such Service."""
    name, does = _caller(world)
    host = next(one.host for one in world.links[name] if one.does == does).split(".")[0]
    return _wrong_address(world, "unresolved", host=f"{host}.staging.svc.cluster.local")


def wrong_host(world: World) -> Truth:
    """A name that is like no other."""
    return _wrong_address(world, "unresolved", host="legacy-endpoint")


def wrong_store_port(world: World) -> Truth:
    """Of a database, a cache or a broker."""
    part = next(p for p in world.of.parts[1:] if any(world.parts[c].store for c in p.calls))
    link = next(one for one in world.links[part.name] if one.store)
    changed = world.give(part.name, link.does, port=link.port + 1)
    world.complain(part.name, "refused", changed.host, changed.port)
    return _truth(part.name, Cause.DEPENDENCY_ADDRESS_WRONG)


def selector(world: World) -> Truth:
    """The Service selects labels that no pod has."""
    name = _victim(world)
    world.services[name] = {"selector": {"app": f"{name}-v2"}}
    world.fails(name)
    return _truth(name, Cause.SERVICE_SELECTS_NOTHING)


def target_port(world: World) -> Truth:
    """The Service leads to a port where nobody listens."""
    name = _victim(world)
    port = world.parts[name].port
    world.services[name] = {"ports": [{"name": "main", "port": port, "targetPort": port + 11, "protocol": "TCP"}]}
    world.fails(name)
    return _truth(name, Cause.SERVICE_WRONG_PORT)


def at_zero(world: World) -> Truth:
    """Somebody scaled it down."""
    name = _victim(world)
    world.replicas[name] = 0
    world.fails(name)
    return _truth(name, Cause.SCALED_TO_ZERO)


def missing_key(world: World) -> Truth:
    """It ends at start for want of a variable."""
    name = _victim(world)
    world.down.add(name)
    world.statuses[name] = b.crash_looping(name)
    world.said[name] = [world.of.speech["crash"].format()]
    world.fails(name)
    return _truth(name, Cause.CONFIG_MISSING, Cause.CRASH_LOOP)


def out_of_memory(world: World) -> Truth:
    """The kernel ends it at its limit."""
    name = _victim(world)
    world.down.add(name)
    world.statuses[name] = b.crash_looping(name, code=137, reason="OOMKilled")
    world.fails(name)
    return _truth(name, Cause.MEMORY_LIMIT_TOO_LOW, Cause.MEMORY_LEAK)


def login_refused(world: World) -> Truth:
    """The database does not know its password."""
    part = next(p for p in world.of.parts[1:] if any(world.parts[c].store in _WITH_LOGIN for c in p.calls))
    link = next(one for one in world.links[part.name] if one.store in _WITH_LOGIN)
    world.complain(part.name, "login", link.host, link.port)
    _upstream_fails(world, part.name)
    return _truth(part.name, Cause.DATABASE_CREDENTIALS_INVALID)


def policy(world: World) -> Truth:
    """A NetworkPolicy lets nobody in."""
    name = _victim(world)
    place = world.parts[name].place
    spec = {"podSelector": {"matchLabels": {"app": name}}, "policyTypes": ["Ingress"]}
    meta = b.meta("lockdown", age=EXPLAINED_BY) | {"namespace": place}
    world.more.append({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": meta, "spec": spec})
    world.fails(name, "unconnected")
    return _truth("lockdown", Cause.NETWORK_POLICY_BLOCKS)


EXPLAINED_BY = 430
_WITH_LOGIN = ("mysql", "postgresql", "mongodb")

ROUTES = (route_to_another, route_to_another_silently, route_to_nobody, route_to_another_port)
NAMES = (
    resolver_of_the_node,
    resolver_of_its_own,
    without_search_domains,
    hosts_file,
    unresolved_in_one,
    quoted_by_callers,
    beside_a_name_that_never_resolves,
)
ADDRESSES = (typing_error, wrong_port, wrong_namespace, wrong_host, wrong_store_port)
COMMON = (selector, target_port, at_zero, missing_key, out_of_memory, login_refused, policy)
