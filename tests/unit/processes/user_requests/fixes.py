"""An API server on which FixProposals get scripted responses."""

import asyncio
import zlib
from datetime import datetime, timedelta
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._reporting.change_queries.encryption import encrypt
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FIX_PROPOSAL
from incident_commander.api.fix_proposal.preview import FixPreview, PreviewedStep
from incident_commander.errors import AlreadyExists
from tests.unit.cli.stage import FakeCluster
from tests.unit.core.consensus.council import NOW

STEP = {"target": "cm/web", "patch": {"data": {"DB_HOST": "db"}}}
REQUEST = {"steps": [STEP], "reason": "The database moved"}


def finish(verdict: str, **status: Any) -> Object:
    return {"phase": "Finished", "verdict": verdict, "finishedAt": NOW.isoformat(), "incident": "web-crash", **status}


class FixCluster(FakeCluster):
    """Also a virtual clock."""

    def __init__(self, status: Object | None = None) -> None:
        containers = [{"name": "web", "env": [{"name": "DB_PASSWORD", "value": ""}, {"name": "MODE", "value": "a"}]}]
        meta, spec = {"name": "web", "namespace": "shop"}, {"template": {"spec": {"containers": containers}}}
        super().__init__(kinds.DEPLOYMENT.body(metadata=meta, spec=spec), kinds.CONFIG_MAP.body(metadata=meta))
        step = PreviewedStep(target="ConfigMap/web", summary="Patch", diff="-a\n+b\x1b[2J", undo="restore")
        self.status, self.preview, self.time, self.writable = status or {}, FixPreview(steps=[step]), NOW, set()

    def now(self) -> datetime:
        return self.time

    async def sleep(self, seconds: float) -> None:
        self.time += timedelta(seconds=seconds)

    @property
    def fixes(self) -> list[Object]:
        return [stored for (_, _, name), stored in self.objects.items() if name.startswith("fix-")]

    async def create(self, kind: kinds.Kind, namespace: str | None, body: Object, **options: Any) -> Object:
        await asyncio.sleep(0)
        if kind is kinds.SELF_SUBJECT_ACCESS_REVIEW:
            return {"status": {"allowed": body["spec"]["resourceAttributes"]["resource"] in self.writable}}
        if kind is FIX_PROPOSAL:
            if (
                kind.resource,
                namespace,
                body["metadata"].setdefault("name", f"preview-{self.writes}"),
            ) in self.objects:
                raise AlreadyExists("exists")
            body["status"] = dict(self.status)
            if (key := body["spec"].get("previewKey")) and self.preview:
                response = zlib.compress(self.preview.model_dump_json().encode())
                body["status"] = {"preview": encrypt(response, bytes.fromhex(key))}
        return await super().create(kind, namespace, body, **options)
