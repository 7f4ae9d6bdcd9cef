"""How programs are given the addresses of others: one function for each style of configuration."""

import json
from collections.abc import Sequence

from tests.unit.agents.diagnosis.applications.world import Link, Written

_URLS = {
    "mysql": "jdbc:mysql://{at}/app?useSSL=false",
    "postgresql": "postgres://app:secret@{at}/app",
    "mongodb": "mongodb://{at},{host}-1.{host}:{port}/app?replicaSet=rs0",
    "redis": "redis://{at}/0",
    "amqp": "amqp://app:secret@{at}/",
    "kafka": "{at},{host}-1.{host}:{port}",
}


def url(link: Link) -> str:
    """As the libraries for it want it."""
    return _URLS.get(link.store, "http://{at}").format(at=link.at, host=link.host, port=link.port)


def _upper(link: Link) -> str:
    return link.does.upper().replace("-", "_")


def urls_in_env(links: Sequence[Link]) -> Written:
    """ORDERS_URL=http://orders:8080."""
    return Written(env=[{"name": f"{_upper(one)}_URL", "value": url(one)} for one in links])


def hosts_and_ports_in_env(links: Sequence[Link]) -> Written:
    """ORDERS_HOST and ORDERS_PORT."""
    hosts = [{"name": f"{_upper(one)}_HOST", "value": one.host} for one in links]
    return Written(env=hosts + [{"name": f"{_upper(one)}_PORT", "value": str(one.port)} for one in links])


def arguments(links: Sequence[Link]) -> Written:
    """--orders-addr=orders:8080."""
    return Written(args=[f"--{one.does}-addr={one.at}" for one in links])


def env_from_config_map(links: Sequence[Link]) -> Written:
    """The same variables by ``envFrom``."""
    return Written(keys={f"{_upper(one)}_URL": url(one) for one in links})


def properties(links: Sequence[Link]) -> Written:
    """Java's, with placeholders that have defaults."""
    lines = ["server.port=8080", *(f"clients.{one.does}.url=${{{_upper(one)}_URL:{url(one)}}}" for one in links)]
    return Written(files={"application.properties": "\n".join(lines)})


def yaml(links: Sequence[Link]) -> Written:
    """Host and port under the name of whom they lead to."""
    lines = ["server:", "  port: 8080", "clients:"]
    for one in links:
        lines += [f"  {one.does}:", f"    host: {one.host}", f"    port: {one.port}", "    timeout: 3s"]
    return Written(files={"application.yaml": "\n".join(lines)})


def toml(links: Sequence[Link]) -> Written:
    """Sections."""
    lines = ['log = "info"']
    for one in links:
        lines += [f"[clients.{one.does}]", f'address = "{one.at}"', "retries = 3"]
    return Written(files={"config.toml": "\n".join(lines)})


def ini(links: Sequence[Link]) -> Written:
    """Sections with host and port."""
    lines = []
    for one in links:
        lines += [f"[{one.does}]", f"host = {one.host}", f"port = {one.port}", ""]
    return Written(files={"settings.ini": "\n".join(lines)})


def json_file(links: Sequence[Link]) -> Written:
    """.NET's appsettings."""
    clients = {one.does.title(): {"BaseUrl": url(one), "Timeout": 3} for one in links}
    return Written(files={"appsettings.json": json.dumps({"Logging": {"Level": "Info"}, "Clients": clients}, indent=2)})


def dotenv(links: Sequence[Link]) -> Written:
    """A file of variables."""
    return Written(files={".env": "\n".join(["APP_ENV=production", *(f'{_upper(o)}_URL="{url(o)}"' for o in links)])})


ALL = (
    urls_in_env,
    hosts_and_ports_in_env,
    arguments,
    env_from_config_map,
    properties,
    yaml,
    toml,
    ini,
    json_file,
    dotenv,
)


def hidden(_: Sequence[Link]) -> Written:
    """In a Secret: nothing is to be seen."""
    return Written()
