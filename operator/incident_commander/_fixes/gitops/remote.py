"""Sources that an administrator maps explicitly, because Argo CD runs in another cluster."""

from collections.abc import Sequence

from incident_commander._core.ports import Object
from incident_commander._core.ports.forge import Forges
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.ownership import OwnershipKind, get_ownership
from incident_commander._fixes.gitops.repositories import Repository
from incident_commander._fixes.gitops.source import APPLICATION, Source, join_path


async def find_remote_source(forges: Forges, repositories: Sequence[Repository], obj: Object) -> Source | None:
    """Return the object's mapped source. It cannot be refreshed or paused, and is assumed to follow its branch."""
    owner, namespace = get_ownership(obj), fields.namespace(obj)
    for repository in (entry for entry in repositories if namespace in entry.namespaces):
        for mapping in repository.applications:
            if (owner.kind, owner.name) == (OwnershipKind.GITOPS, mapping.name):
                forge, path = forges.connect(namespace, repository.url), join_path("", mapping.path)
                head = await forge.get_head(mapping.branch or await forge.get_default_branch()) or ""
                entry = {"repoURL": repository.url, "path": path, "targetRevision": mapping.branch}
                spec = {"source": {**entry, "helm": {"valueFiles": mapping.value_files}}}
                application = APPLICATION.body(metadata={"name": mapping.name}, spec=spec)
                return Source(application, repository.url, mapping.branch, path, head, head)
    return None
