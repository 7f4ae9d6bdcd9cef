"""The server's cluster client, limited to what a caller may read and propose, without impersonation."""

import asyncio
import re
from typing import Any

from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.cluster import Discovery
from incident_commander._core.ports.investigator import Asker
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.restore.table import EXECUTOR_KINDS
from incident_commander._processes.gateway.authentication import User
from incident_commander._processes.runtime.asker_cluster import AskerCluster
from incident_commander.api import kinds
from incident_commander.api.change_query import CHANGE_QUERY
from incident_commander.api.fix_proposal import FIX_PROPOSAL, FixProposalSpec
from incident_commander.api.kinds import Kind
from incident_commander.api.names import DNS_LABEL
from incident_commander.api.plan import ActionName
from incident_commander.errors import Forbidden, Invalid

_API_VERSION = re.compile(r"(?:[a-z0-9][-.a-z0-9]*/)?v[a-z0-9]+")
_PATH_SEGMENT = re.compile(r"(?!\.\.?$)[^/%?#\\\s]*")
_ANY_KIND = Kind("*", "*", "*", "*")


class CallerCluster(AskerCluster):
    """Its only writes are the caller's FixProposals and ChangeQueries. ``server`` is the client's own user name."""

    def __init__(self, cluster: Cluster, user: User, server: str) -> None:
        groups, uid, extra = (user.review.get(key) for key in ("groups", "uid", "extra"))
        super().__init__(cluster, Asker(user.name, tuple(groups or ()), uid or "", extra or {}))
        self._user, self._server = user, server
        self._grants: set[tuple[tuple[str, str], ...]] = set()

    async def get(self, kind: Kind, namespace: str | None, name: str) -> Object:
        """See ``ports.Cluster``."""
        if not name:  # Its URL would list the kind.
            raise Invalid(f"the name of the {kind.kind} is empty")
        return await super().get(kind, namespace, name)

    async def create(  # type: ignore[override]
        self, kind: Kind, namespace: str | None, body: Object, **options: Any
    ) -> Object:
        """See ``ports.Cluster``. Reviews of the client's own identity describe the caller."""
        if kind == kinds.SELF_SUBJECT_REVIEW:
            return kind.body(status={"userInfo": dict(self._user.review)})
        if kind == kinds.SELF_SUBJECT_ACCESS_REVIEW:
            return kind.body(status={"allowed": await self._review(body["spec"]["resourceAttributes"])})
        if kind not in (CHANGE_QUERY, FIX_PROPOSAL):
            raise Forbidden(f"the MCP server never creates a {kind.kind}")
        await self._require("create", kind, namespace)
        if kind == CHANGE_QUERY:
            identity: Object = {"requester": dict(self._user.review)}
        else:
            await self._require_targets(namespace, FixProposalSpec.model_validate(body["spec"]))
            identity = {"author": self._user.name, "submittedBy": self._server}
        return await self._cluster.create(kind, namespace, body | {"spec": body["spec"] | identity}, **options)

    async def patch(  # type: ignore[override]
        self, kind: Kind, namespace: str | None, name: str, body: Any, **options: Any
    ) -> Object:
        """Withdraw one of the caller's own FixProposals."""
        if kind != FIX_PROPOSAL or fields.mapping(body, "spec") != {"withdrawn": True} or options.get("subresource"):
            raise Forbidden("the MCP server changes nothing but the withdrawal of a FixProposal")
        await self._require("patch", kind, namespace, name)
        stored = await self.get(kind, namespace, name)
        if fields.text(stored, "spec", "author") != self._user.name:
            raise Forbidden(f"only its author can withdraw FixProposal {namespace}/{name}")
        withdrawal = {"metadata": {"uid": stored["metadata"]["uid"]}, "spec": {"withdrawn": True}}
        return await self._cluster.patch(kind, namespace, name, withdrawal, **options)

    async def discover_kind(self, api_version: str, kind: str) -> Kind | None:
        """See ``ports.cluster.Discovery``. Every authenticated user may read the discovery API."""
        if isinstance(self._cluster, Discovery) and _API_VERSION.fullmatch(api_version):
            return await self._cluster.discover_kind(api_version, kind)
        return None

    async def require_pods(self, namespace: str | None) -> None:
        """Raise ``Forbidden`` unless the caller may list pods, which admits it to their metrics and traces."""
        await self._require("list", kinds.POD, namespace)

    async def require_logs(self, namespace: str) -> None:
        """Raise ``Forbidden`` unless the caller may read the log of every pod in the namespace."""
        await self._require("get", kinds.POD, namespace, subresource="log")

    async def has_kept_access(self) -> bool:
        """Return True if the caller may still read everything that this client has read."""
        return all(await asyncio.gather(*(self._review(dict(grant)) for grant in self._grants)))

    async def _require_targets(self, namespace: str | None, spec: FixProposalSpec) -> None:
        """Repeat for the author the checks that admission makes for the requesting user, which is the server."""
        await self._require("get", kinds.INCIDENT, namespace)
        for step in spec.steps:
            kind = kinds.find_kind_by_name(step.target.kind)
            is_hidden = step.action is ActionName.SET_FIELD or (step.revert and step.target.kind not in EXECUTOR_KINDS)
            if not is_hidden:  # The operator shows nothing of these objects that their owners have not offered.
                await self._require("get", kind or _ANY_KIND, namespace, step.target.name)

    async def _require(
        self, verb: str, kind: Kind, namespace: str | None, name: str = "", subresource: str = ""
    ) -> None:
        # The API server authorises a Namespace within itself, so that a RoleBinding can grant access to it.
        namespace = name if kind == kinds.NAMESPACE else (kind.namespaced and namespace) or ""
        # The review must describe the URL that is then requested with the server's permissions.
        if not _PATH_SEGMENT.fullmatch(name) or (namespace and not re.fullmatch(DNS_LABEL, namespace)):
            raise Invalid(f"the name or namespace of the {kind.kind} is not valid")
        attributes = {"verb": verb, "group": kind.group, "resource": kind.plural, "subresource": subresource}
        attributes |= {"namespace": namespace, "name": name}
        if not await self._review(attributes):
            resource = f"{kind.plural}/{subresource}".rstrip("/")
            where = f"in namespace {namespace}" if namespace else "at the cluster scope"
            raise Forbidden(f'{self._user.name} cannot {verb} resource "{resource}" {where}')
        self._grants.add(tuple(attributes.items()))
