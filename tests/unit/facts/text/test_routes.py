"""Of a gateway's configuration only names, paths and addresses are kept."""

import re

import pytest

from incident_commander._facts.text.routes import extract_routes

ENVOY = """
static_resources:
  listeners:
  - filter_chains:
    - filters:
      - typed_config:
          route_config:
            virtual_hosts:
            - routes:
              - {match: {prefix: "/cart/"}, route: {cluster: baskets, timeout: 15s}}
              - {match: {prefix: "/"}, route: {cluster: gone}}
  clusters:
  - name: baskets
    load_assignment:
      endpoints: [{lb_endpoints: [{endpoint: {address: {socket_address: {address: Cart.shop, port_value: 80}}}}]}]
"""
TRAEFIK = """
http:
  routers:
    basket: {rule: "Host(`a.example`) && PathPrefix(`/cart`)", service: cart@file}
  services:
    cart: {loadBalancer: {servers: [{url: "http://cart.shop:80/ignored"}]}}
"""
KONG = """
services:
- name: cart
  url: http://cart.shop:80
  routes: [{name: basket, paths: [/cart]}]
"""
NGINX = """
upstream baskets {
    least_conn;
    server cart.shop:80 max_fails=3;
}
location ^~ /cart { proxy_pass http://baskets/; }
"""
NGINX_VARIABLE = """
location ~ ^/cart/(.*)$ {
    set $to cart.shop:80;
    proxy_pass http://$to/$1;
}
"""
HAPROXY = """
frontend all
  acl is_cart path_beg /cart
  use_backend baskets if is_cart
backend baskets
  balance roundrobin
  server one cart.shop:80 check
"""
OCELOT = """
{"Routes": [{"UpstreamPathTemplate": "/cart/{everything}", "DownstreamPathTemplate": "/v1/{everything}",
  "DownstreamScheme": "http", "DownstreamHostAndPorts": [{"Host": "cart.shop", "Port": 80}]}],
 "GlobalConfiguration": {"BaseUrl": "http://edge:8088"}}
"""
YARP = """
{"ReverseProxy": {
  "Routes": {"basket": {"ClusterId": "baskets", "Match": {"Path": "/cart/{**rest}"}}},
  "Clusters": {"baskets": {"Destinations": {"one": {"Address": "http://cart.shop:80/"}}}}}}
"""
KRAKEND = """
{"version": 3, "endpoints": [
  {"endpoint": "/cart", "method": "GET", "backend": [{"url_pattern": "/v1", "host": ["http://cart.shop:80"]}]}]}
"""
APISIX = """
routes:
- uri: /cart/*
  upstream: {type: roundrobin, nodes: {"cart.shop:80": 1}}
"""
OWN = """
listen: :8088
routes:
- {prefix: /cart, backend: 'cart.shop:80'}
"""


@pytest.mark.parametrize(
    "written", [ENVOY, TRAEFIK, KONG, NGINX, NGINX_VARIABLE, HAPROXY, OCELOT, YARP, KRAKEND, APISIX, OWN]
)
def test_where_a_path_leads_is_found_behind_the_names_that_stand_for_it(written: str) -> None:
    kept = [re.sub(r"/?(?:[*{].*)?$", "", entry) for entry in extract_routes(written) if not entry.startswith("name ")]
    assert kept == ["path /cart", "to http://cart.shop:80"]


def test_yaml_that_multiplies_itself_is_not_followed() -> None:
    bomb = "a: &a [x, x]\n" + "".join(f"b{n}: &b{n} [*a, *a]\n" for n in range(9)) + "routers: services\n"
    assert extract_routes(bomb) == []


def test_names_paths_and_addresses_are_kept_in_their_order() -> None:
    written = (
        "spring:\n  cloud:\n    gateway:\n      routes:\n      - id: orders\n        uri: lb://orders:8080\n"
        "        predicates:\n        - Path=/api/orders/**\n"
    )
    assert extract_routes(written) == ["name orders", "path /api/orders/**", "to lb://orders:8080"]


def test_nginx_says_the_path_first() -> None:
    assert extract_routes("location ~ /cart/ {\n  proxy_pass http://cart:80;\n}") == [
        "path /cart/",
        "to http://cart:80",
    ]


def test_credentials_and_everything_else_stay_out() -> None:
    written = "uri: https://user:hunter2@store:443/x\npassword: hunter2\ntoken = abc\nproxy_pass http://cart:80;"
    kept = extract_routes(written)
    assert "hunter2" not in " ".join(kept)
    assert kept == ["to http://cart:80"]


def test_a_text_without_an_address_holds_no_route() -> None:
    assert extract_routes("name: a\npath: /b\n" * 3) == []


def test_what_is_asked_for_figures_is_no_route() -> None:
    scraped = (
        "scrape_configs:\n- job_name: cart\n  metrics_path: /metrics\n  static_configs: [{targets: ['cart:9102']}]"
    )
    assert extract_routes(scraped) == []


def test_a_placeholder_without_a_default_is_retained() -> None:
    text = "routes:\n- path: /orders\n  url: ${ORDERS_URL}\n"
    assert "${ORDERS_URL}" in str(extract_routes(text))
