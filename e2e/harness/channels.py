"""Loopback fakes of every notification destination, following the vendors' documentation."""

from collections.abc import AsyncIterator, Mapping
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from pathlib import Path

import yaml

from e2e.harness.api import Api
from e2e.harness.cluster import MARK
from e2e.harness.manifests import OUT
from incident_commander.api.names import OPERATOR_NAMESPACE
from tests.unit.adapters.chat.socket_mode import SocketMode
from tests.unit.adapters.destinations.products import PRODUCTS
from tests.unit.adapters.destinations.products.pagers import Opsgenie, PagerDuty
from tests.unit.adapters.destinations.products.product import Product

_WORKSPACE = "T1"
_RBAC = "rbac.authorization.k8s.io"
_ROLE = "e2e-deciding"


@dataclass(frozen=True)
class Channels:
    """The fake services by destination name, and the coordinator settings that point to them."""

    products: Mapping[str, Product]
    slack: SocketMode
    pagerduty: PagerDuty
    opsgenie: Opsgenie
    settings: Mapping[str, str]

    def read(self, about: str) -> dict[str, list[str]]:
        """Return each service's messages that contain the text, in order."""
        return {name: [text for text in product.read if about in text] for name, product in self.products.items()}


@asynccontextmanager
async def channels(api: Api, folder: Path, members: Mapping[str, str]) -> AsyncIterator[Channels]:
    """Serve the fake services, then save their messages in the report's ``channels`` directory.

    ``members`` maps chat user IDs to Kubernetes user names.
    """
    slack, pagerduty, opsgenie = SocketMode(), PagerDuty(), Opsgenie()
    own = {product.type: product for product in (slack, pagerduty, opsgenie)}
    products: dict[str, Product] = {made.type: made for made in (product() for product in PRODUCTS)} | own
    async with AsyncExitStack() as stack:
        destinations = {}
        for name, product in products.items():
            await stack.enter_async_context(product.serving())
            (secrets := folder / name).mkdir()
            destinations[name] = {"type": name, **product.options(secrets, product.key)}
        people = [{"user": user, "slack": f"{_WORKSPACE}/{member}"} for member, user in members.items()]
        settings = {"AWS_EC2_METADATA_DISABLED": "true"}
        for setting, content in (("DESTINATIONS", destinations), ("PEOPLE", people)):
            (file := folder / f"{setting.lower()}.yaml").write_text(yaml.safe_dump(content))
            settings[f"INCIDENT_COMMANDER_NOTIFY_{setting}_FILE"] = str(file)
        await _grant_impersonation(api, sorted(members.values()))
        try:
            yield Channels(products, slack, pagerduty, opsgenie, settings)
        finally:
            (kept := OUT / "channels").mkdir(exist_ok=True)
            for name, product in products.items():
                (kept / f"{name}.txt").write_text("\n\n".join([*product.read, ""]))


async def _grant_impersonation(api: Api, users: list[str]) -> None:
    """Let the coordinator impersonate the users, as the chart does for ``notifications.people``."""
    meta = {"name": _ROLE, "labels": dict(MARK)}
    rule = {"apiGroups": [""], "resources": ["users"], "resourceNames": users, "verbs": ["impersonate"]}
    ref = {"apiGroup": _RBAC, "kind": "ClusterRole", "name": _ROLE}
    coordinator = {"kind": "ServiceAccount", "name": "coordinator", "namespace": OPERATOR_NAMESPACE}
    head = {"apiVersion": f"{_RBAC}/v1", "metadata": meta}
    await api.apply(
        [
            {**head, "kind": "ClusterRole", "rules": [rule]},
            {**head, "kind": "ClusterRoleBinding", "roleRef": ref, "subjects": [coordinator]},
        ]
    )
