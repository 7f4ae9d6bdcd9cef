"""Check a repository's credentials and push rules."""

from datetime import timedelta

from incident_commander._core.ports.forge_access import Access, AccessInspector
from incident_commander._fixes.gitops.readiness import AccessState, RepositoryCheck
from incident_commander._fixes.gitops.repositories import Repository
from incident_commander._processes.executor.gitops.context import GitContext
from incident_commander.errors import ForgeUnavailable, Refusal

_EXPIRY_NOTICE = timedelta(days=14)
_SAMPLE_DIGEST, _SAMPLE_TITLE = "0123456789abcdef0123", "Remediate MemoryLimit in Deployment/shop/web"


async def check_repository(git: GitContext, repository: Repository, base: str = "") -> RepositoryCheck:
    """Check whether a typical request into ``base``, or into the default branch, could be opened."""
    forge, now = git.connect(repository.namespaces[0], repository.url), git.clock.now()
    access = Access(unverified=["write access", "expiry", "push rules"])
    try:
        if isinstance(forge, AccessInspector):
            message = repository.format_message(_SAMPLE_TITLE, "shop/web")
            access = await forge.inspect_access(repository.branch_prefix + _SAMPLE_DIGEST, base, message)
        else:
            await forge.get_default_branch()
    except Refusal as refusal:
        access = Access(denials=[str(refusal)])
    except ForgeUnavailable as error:
        return RepositoryCheck(url=repository.url, state=AccessState.UNAVAILABLE, checked_at=now, problem=str(error))
    is_expiring = access.expires_at is not None and access.expires_at - now < _EXPIRY_NOTICE
    return RepositoryCheck(
        url=repository.url,
        state=AccessState.REJECTED if access.denials else AccessState.EXPIRING if is_expiring else AccessState.VALID,
        checked_at=now,
        problem="; ".join(access.denials),
        expires_at=access.expires_at,
        violations=[*dict.fromkeys(access.violations)][:8],
        unverified=[*dict.fromkeys(access.unverified)][:8],
    )
