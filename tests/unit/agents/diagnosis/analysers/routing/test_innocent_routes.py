"""Routes that are right as they stand in the files of widely used gateways, beside one that is crossed in each."""

import textwrap

import pytest

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import told
from tests.unit.agents.diagnosis.fleet import GATEWAY, at, fleet, has_env, java, routed_by, speaks

_NGINX = """
server {
  location /healthz { return 200 'ok'; }
  location /api/notify { content_by_lua_file notify.lua; }
  location /stations/ { return 301 https://maps.example.com; }
  location /tickets/ { proxy_pass http://fleet-ticket:8080; }
  location /tickets/print { proxy_pass http://fleet-notify:8080; }
  location /seats/map { proxy_pass http://fleet-station:8080; }
  location /wallet { proxy_pass http://fleet-wallet:8080; }
}
"""
_TRAEFIK = """
http:
  routers:
    one: {rule: "PathPrefix(`/tickets`)", service: one}
    two: {rule: "PathPrefix(`/seats`)", service: two}
    three: {rule: "PathPrefix(`/stations`)", service: three}
    four: {rule: "PathPrefix(`/prices`)", service: four}
  services:
    one:
      loadBalancer:
        servers:
        - url: http://fleet-ticket:8080
    two:
      loadBalancer:
        servers:
        - url: http://fleet-seat:8080
    three:
      loadBalancer:
        servers:
        - url: http://fleet-station:8080
"""
_KONG = """
services:
- name: tickets
  url: http://fleet-ticket:8080
  routes:
  - name: tickets
- name: me
  url: http://fleet-wallet:8080
  routes:
  - name: seat-stations
- name: seat-prices
  url: http://fleet-price:8080
- name: ticket-notes
  url: http://fleet-notify:8080
"""
_SPRING = """
spring:
  cloud:
    gateway:
      default-filters:
      - name: CircuitBreaker
      routes:
      - id: tickets
        uri: lb://fleet-ticket
        predicates:
        - Path=/api/ticket/**
      - id: seats
        uri: lb://fleet-seat
        predicates:
        - Path=/api/seat/**
      - id: seats-of-stations
        uri: lb://fleet-seat
        predicates:
        - Path=/api/stations/*/seats
"""


@pytest.mark.parametrize("text", [_NGINX, _TRAEFIK, _KONG, _SPRING], ids=["nginx", "traefik", "kong", "spring"])
def test_nobody_is_blamed_for_paths_that_are_answered_elsewhere(text: str) -> None:
    made = fleet()
    routed_by(made, text)
    found = made.diagnose()
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)


@pytest.mark.parametrize(
    ("text", "right", "wrong", "expected"),
    [
        (_NGINX, "/wallet { proxy_pass http://fleet-wallet", "/wallet { proxy_pass http://fleet-price", "fleet-wallet"),
        (
            _KONG,
            "- name: tickets\n  url: http://fleet-ticket",
            "- name: tickets\n  url: http://fleet-seat",
            "fleet-ticket",
        ),
        (_SPRING, "uri: lb://fleet-ticket", "uri: lb://fleet-wallet", "fleet-ticket"),
    ],
    ids=["nginx", "kong", "spring"],
)
def test_a_crossed_route_among_them_is_found(text: str, right: str, wrong: str, expected: str) -> None:
    made = fleet()
    assert right in text
    routed_by(made, text.replace(right, wrong))
    found = made.diagnose()
    top = found.hypotheses[0]
    assert (top.cause, top.confidence == 79, top.facts["expected"]) == (Cause.GATEWAY_MISROUTED, True, expected), told(
        found
    )
    assert top.object is not None
    assert top.object.name == GATEWAY


def test_two_routes_that_are_swapped_are_found_though_both_services_are_reached() -> None:
    made = fleet()
    swapped = _SPRING.replace("lb://fleet-ticket\n", "lb://other\n").replace(
        "lb://fleet-seat\n", "lb://fleet-ticket\n", 1
    )
    routed_by(made, swapped.replace("lb://other", "lb://fleet-seat"))
    found = made.diagnose()
    top = found.hypotheses[0]
    assert (top.cause, top.confidence == 79, top.facts["expected"]) == (
        Cause.GATEWAY_MISROUTED,
        True,
        "fleet-ticket",
    ), told(found)


@pytest.mark.parametrize(("named", "crossed"), [("seat station wallet notify price travel", True), ("seat", False)])
def test_a_route_to_a_name_that_says_more_is_crossed_where_each_other_bears_a_whole_name(
    named: str, crossed: bool
) -> None:
    made = fleet()
    made.add("fleet-basket-ticket", java("basket-ticket"), 8080)
    to = {name: name for name in named.split()} | {"ticket": "basket-ticket"}
    routes = "".join(f"- id: {name}\n  uri: http://fleet-{host}:8080\n" for name, host in to.items())
    routed_by(made, f"spring:\n  cloud:\n    gateway:\n      routes:\n{textwrap.indent(routes, ' ' * 6)}")
    found = made.diagnose()
    blamed = [h.facts["expected"] for h in found.hypotheses if h.confidence >= CONFIDENCE_THRESHOLD]
    assert blamed == (["fleet-ticket"] if crossed else []), told(found)


@pytest.mark.parametrize(("others", "cause"), [((), Cause.GATEWAY_MISROUTED), (("basket",), Cause.SERVICE_WRONG_PORT)])
def test_a_port_that_is_not_offered_is_the_routes_fault_unless_others_were_given_it_too(
    others: tuple[str, ...], cause: Cause
) -> None:
    made = fleet()
    routed_by(made, _SPRING.replace("lb://fleet-seat\n", "http://fleet-seat:8080\n"))
    made.services["fleet-seat"]["spec"]["ports"][0]["port"] = 80
    for name in others:
        has_env(made, f"fleet-{name}", SEAT_URL="http://fleet-seat:8080")
        speaks(made, f"fleet-{name}", "java.net.ConnectException: Connection refused: fleet-seat/10.96.0.4:8080")
    found = made.diagnose()
    assert found.hypotheses[0].cause is cause, told(found)


def test_a_route_of_everything_hides_those_behind_it() -> None:
    """Where Ant patterns are, the first route that fits is taken; at the end it takes what is left."""
    names = ("wallet", "ticket", "seat", "price")
    one_each = "".join(f"- id: {n}\n  uri: http://fleet-{n}:8080\n  predicates:\n  - Path=/api/{n}/**\n" for n in names)
    rest = "- id: station\n  uri: http://fleet-station:8080\n  predicates:\n  - Path=/api/**\n"
    for order, hidden in ((rest + one_each, True), (one_each + rest, False)):
        made = fleet()
        routed_by(made, f"spring:\n  cloud:\n    gateway:\n      routes:\n{textwrap.indent(order, ' ' * 6)}")
        speaks(made, "fleet-station", at("PageNotFound : No mapping for GET /api/price/1111"))
        found = made.diagnose()
        taken = [
            h for h in found.hypotheses if h.facts.get("route") == "/api/**" and h.confidence >= CONFIDENCE_THRESHOLD
        ]
        assert bool(taken) is hidden, told(found)


def test_a_path_means_no_database_that_has_its_name_as_well() -> None:
    made = fleet()
    made.add("fleet-document", java("document"), 8080)
    made.add("document-mongo", java("mongo") | {"image": "mongo:7"}, 27017)
    to = {name: name for name in ("seat", "station", "wallet", "notify", "price")} | {"documents": "travel"}
    routes = "".join(f"- id: {name}\n  uri: http://fleet-{host}:8080\n" for name, host in to.items())
    routed_by(made, f"spring:\n  cloud:\n    gateway:\n      routes:\n{textwrap.indent(routes, ' ' * 6)}")
    top = made.diagnose().hypotheses[0]
    assert (top.cause, top.facts["expected"]) == (Cause.GATEWAY_MISROUTED, "fleet-document")
