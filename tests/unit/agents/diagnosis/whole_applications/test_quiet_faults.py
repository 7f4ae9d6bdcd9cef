"""Faults behind which every pod is ready: requests fail, and somebody says why."""

import pytest

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._facts.logs.addresses import Address, parse_error_addresses
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import log, told
from tests.unit.agents.diagnosis.fleet import GATEWAY, STORE, at, crashes, fleet, has_env, routed_by, speaks, specified
from tests.unit.agents.diagnosis.shop import Shop, shop, tier

TICKET, SEAT = "fleet-ticket", "fleet-seat"


def best(made: Shop) -> tuple[Cause, str]:
    """The first hypothesis, which is confident: its cause and object."""
    found = made.diagnose()
    top = found.hypotheses[0]
    assert top.confidence >= CONFIDENCE_THRESHOLD, told(found)
    return top.cause, top.object.name if top.object else ""


class TestFiles:
    def _mounted(self) -> Shop:
        made = fleet()
        specified(made, TICKET, volumes=[{"name": "out", "persistentVolumeClaim": {"claimName": "out"}}])
        for spec in (made.pods[TICKET]["spec"], made.deployments[TICKET]["spec"]["template"]["spec"]):
            spec["containers"][0]["volumeMounts"] = [{"name": "out", "mountPath": "/srv/out"}]
        return made

    @pytest.mark.parametrize(
        "lines",
        [
            ["PermissionError: [Errno 13] Permission denied: '/srv/out/{}.webp'"],
            ["OSError: [Errno 30] Read-only file system: '/srv/out/{}.webp'"],
            [
                " ---> System.IO.IOException: Permission denied",
                "UnauthorizedAccessException: Access to '/srv/out/{}' is denied.",
            ],
        ],
    )
    def test_who_is_refused_his_volume_until_now_is_named_though_he_is_ready(self, lines: list[str]) -> None:
        made = self._mounted()
        refused = [line.format(name) for name in ("one", "two", "three", "four") for line in lines]
        speaks(made, TICKET, *refused, times=1)
        assert best(made) == (Cause.VOLUME_PERMISSION_DENIED, TICKET)

    def test_files_that_are_not_mounted_are_no_volume(self) -> None:
        made = self._mounted()
        speaks(made, TICKET, "PermissionError: [Errno 13] Permission denied: '/root/.cache'")
        found = made.diagnose()
        assert all(h.cause is not Cause.VOLUME_PERMISSION_DENIED for h in found.hypotheses), told(found)


class TestPorts:
    @pytest.mark.parametrize(
        ("ports", "wrong"),
        [
            ([{"name": "http", "port": 8080, "targetPort": "metrics"}], True),
            ([{"name": "http", "port": 8080, "targetPort": 9464}, {"name": "metrics", "port": 9464}], True),
            ([{"name": "http", "port": 8080, "targetPort": "other"}], False),
            ([{"name": "http", "port": 80, "targetPort": 8080}, {"name": "metrics", "port": 9464}], False),
        ],
    )
    def test_a_service_that_leads_past_its_own_port_is_wrong(self, ports: list[dict[str, object]], wrong: bool) -> None:
        made = fleet()
        listening = [
            {"containerPort": 8080},
            {"containerPort": 9464, "name": "metrics"},
            {"containerPort": 4180, "name": "other"},
        ]
        for spec in (made.pods[TICKET]["spec"], made.deployments[TICKET]["spec"]["template"]["spec"]):
            spec["containers"][0]["ports"] = listening
        made.services[TICKET]["spec"]["ports"] = [{"protocol": "TCP", **port} for port in ports]
        found = made.diagnose()
        blamed = [
            h.object.name for h in found.hypotheses if h.confidence >= CONFIDENCE_THRESHOLD and h.object is not None
        ]
        assert blamed == ([TICKET] if wrong else []), told(found)

    @pytest.mark.parametrize("probed", [False, True])
    def test_nobody_listens_where_callers_are_refused_unless_a_probe_is_answered_there(self, probed: bool) -> None:
        made = shop()
        containers = made.pods["orders"]["spec"]["containers"]
        containers[0]["readinessProbe"] = {"tcpSocket": {"port": 8080}} if probed else {}
        containers.append({"name": "mesh", "image": "registry.example.com/mesh:1"})
        made.logs.append(log(made.pods["web"], *["GET http://orders:8080/: Connection refused"] * 4, container="web"))
        found = made.diagnose()
        assert any(h.cause is Cause.SERVICE_WRONG_PORT for h in found.hypotheses) is not probed, told(found)

    def test_who_alone_calls_a_database_at_its_other_port_has_the_wrong_one(self) -> None:
        made = fleet()
        made.services[STORE]["spec"]["ports"].append({"name": "x", "port": 33060, "protocol": "TCP"})
        for name, port in ((TICKET, 33060), (SEAT, 3306), ("fleet-wallet", 3306)):
            has_env(made, name, DATASOURCE_URL=f"jdbc:mysql://{STORE}:{port}/app")
        assert all(h.confidence < CONFIDENCE_THRESHOLD for h in made.diagnose().hypotheses), "nobody complains"
        speaks(made, TICKET, at("SQLNonTransientConnectionException: Unsupported protocol version: 11."), times=3)
        crashes(made, TICKET)
        assert best(made) == (Cause.DEPENDENCY_ADDRESS_WRONG, TICKET)


class TestNames:
    def test_a_pod_that_asks_another_resolver_needs_to_complain_but_once(self) -> None:
        made = fleet()
        specified(made, TICKET, dnsPolicy="Default")
        speaks(made, TICKET, f"java.net.UnknownHostException: {STORE}: Name or service not known", at("bye"), times=1)
        crashes(made, TICKET)
        assert best(made) == (Cause.DNS_RESOLUTION_FAILURE, TICKET)

    @pytest.mark.parametrize(
        ("line", "host"),
        [
            ("HttpRequestException: Resource temporarily unavailable (registry:7410)", Address("registry", 7410)),
            (
                "(2003, \"Can't connect to MySQL server on 'orders-db' ([Errno 111])\")",
                Address("orders-db", None),
            ),
            ("cannot connect to database at db:5432: Connection refused", Address("db", 5432)),
            ("GET http://web/: <urlopen error timed out>", Address("web", None)),
            ('Get "http://orders:8080/v1": context deadline exceeded', Address("orders", 8080)),
            ("orders.shop.svc could not be resolved (110: Operation timed out)", Address("orders.shop.svc", None)),
            (
                'DNS resolution failed: 3 name error. Tried: ["(short)orders.test:(na) - cache-miss"]',
                Address("orders.test", None),
            ),
        ],
    )
    def test_the_host_is_read_from_what_clients_and_proxies_say(self, line: str, host: Address) -> None:
        assert parse_error_addresses(line) == (host,)


class TestItself:
    @pytest.mark.parametrize(("line", "port"), [("localhost/127.0.0.1:{}", 3306), ("host='127.0.0.1', port={}", 8080)])
    def test_who_looks_in_his_own_pod_for_what_a_service_offers_was_given_no_address(
        self, line: str, port: int
    ) -> None:
        made = fleet()
        speaks(made, TICKET, at(f"Connection refused: {line.format(port)}"))
        if port == 8080:  # which it listens on itself, as all the others do
            assert all(h.confidence < CONFIDENCE_THRESHOLD for h in made.diagnose().hypotheses)
        else:
            assert best(made) == (Cause.DEPENDENCY_ADDRESS_WRONG, TICKET)


class TestRoutes:
    @pytest.mark.parametrize(
        ("name", "cause"), [("shop-gw", Cause.GATEWAY_MISROUTED), ("gwen", Cause.DEPENDENCY_ADDRESS_WRONG)]
    )
    def test_a_wrong_address_of_a_gateway_is_its_route(self, name: str, cause: Cause) -> None:
        made = shop()
        made.add(name, tier(name, "registry.example.com/passing-on:3", 9000), 9000)
        made.logs.append(log(made.pods[name], *["Connection refused: orders/10.96.7.2:9999"] * 4, container=name))
        assert best(made) == (cause, name)

    def test_the_one_path_that_leads_to_a_stranger_belongs_to_the_service_that_nobody_leads_to(self) -> None:
        made = fleet()
        to = {"seat": "seat", "station": "station", "wallets": "wallet", "price": "price", "trav": "notify"}
        lines = "".join(f"- {{prefix: /v2/{path}, backend: 'fleet-{host}:8080'}}\n" for path, host in to.items())
        routed_by(made, f"routes:\n{lines}")
        assert best(made) == (Cause.GATEWAY_MISROUTED, GATEWAY)

    def test_a_variable_for_a_route_makes_it_a_route(self) -> None:
        made = fleet()
        to = {"TICKET": "seat", "WALLET": "wallet", "PRICE": "price"}
        has_env(made, "fleet-basket", **{f"ROUTE_{name}": f"http://fleet-{host}:8080" for name, host in to.items()})
        assert best(made) == (Cause.GATEWAY_MISROUTED, "fleet-basket")

    def test_who_listens_to_his_own_pod_alone_says_so(self) -> None:
        made = shop()
        made.pods["orders"]["spec"]["containers"][0]["readinessProbe"] = {}
        made.logs = [
            log(made.pods["orders"], " * Running on http://127.0.0.1:8080", container="orders"),
            log(made.pods["web"], *["GET http://orders:8080/: Connection refused"] * 4, container="web"),
        ]
        top = made.diagnose().hypotheses[0]
        assert "orders listens on port 8080 only on loopback (127.0.0.1)" in top.summary
        assert "Running on" in top.evidence[0].value

    def test_a_selector_that_takes_in_another_workload_has_a_part_of_the_calls_refused(self) -> None:
        made = shop()
        made.deployments["orders"]["spec"]["template"]["spec"]["containers"][0]["readinessProbe"] = {}
        made.pods["orders"]["spec"]["containers"][0]["readinessProbe"] = {"tcpSocket": {"port": 8080}}
        for name in ("orders", "db"):
            made.pods[name]["metadata"]["labels"]["part-of"] = "shop"
        made.services["orders"]["spec"]["selector"] = {"part-of": "shop"}
        made.logs.append(log(made.pods["web"], *["GET http://orders:8080/: Connection refused"] * 4, container="web"))
        found = made.diagnose()
        top = next(h for h in found.hypotheses if h.cause is Cause.SERVICE_WRONG_PORT)
        assert "selects pods of Deployment/shop/db and Deployment/shop/orders, and not all" in top.summary
