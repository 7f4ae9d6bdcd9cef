"""Mark the runner's own unfinished rollback as failed, because Helm refuses every upgrade while it is pending."""

import base64
import gzip
import json

from incident_commander._core.ports import PatchType
from incident_commander._facts.kube import fields
from incident_commander._fixes.helm.patches import FIELD_MANAGER
from incident_commander._processes.helm_runner.account import Account
from incident_commander.api import kinds
from incident_commander.errors import NotFound


async def unlock_release(account: Account, revision: int) -> bool:
    """Rewrite a pending record as Helm does after a failure. Return True if the rollback had completed instead."""
    namespace, name = account.helm.namespace, f"sh.helm.release.v1.{account.helm.release}.v{revision}"
    try:
        secret = await account.cluster.get(kinds.SECRET, namespace, name)
    except NotFound:
        return False
    if (status := fields.text(secret, "metadata", "labels", "status")) != "pending-rollback":
        return status == "deployed"
    record = json.loads(gzip.decompress(base64.b64decode(base64.b64decode(secret["data"]["release"]))))
    record["info"] |= {"status": "failed", "description": "Rollback did not finish"}
    patch = {
        "metadata": {"resourceVersion": secret["metadata"]["resourceVersion"], "labels": {"status": "failed"}},
        "stringData": {"release": base64.b64encode(gzip.compress(json.dumps(record).encode())).decode()},
    }
    await account.cluster.patch(
        kinds.SECRET, namespace, name, patch, patch_type=PatchType.MERGE, field_manager=FIELD_MANAGER
    )
    return False
