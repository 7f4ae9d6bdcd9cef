"""``keys rotate``: replace an agent's signing key, staying consistent if any step fails.

The order is: dry-run the Secret write, publish the new public key, store the private key, expire the old keys. The key
in the Secret is therefore valid at all times.
"""

from collections.abc import Awaitable, Callable, Sequence
from datetime import datetime, timedelta

from incident_commander import errors
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.failure import CommandError, ExitCode, explain
from incident_commander._cli.work.keyring import (
    FIELD_MANAGER,
    MAX_KEYS_PER_AGENT,
    build_public_key,
    find_agent,
    get_secret_name,
    publish,
    read_key,
    store_private_key,
)
from incident_commander._cli.work.session import CommandContext
from incident_commander._core.consensus.keys import SigningKey
from incident_commander.api import kinds
from incident_commander.api.agent import Agent, PublicKey
from incident_commander.api.meta import format_time
from incident_commander.api.names import ANNOTATION_RESTARTED_AT

_DEFINITE_FAILURES = (
    errors.NotFound,
    errors.AlreadyExists,
    errors.Conflict,
    errors.Forbidden,
    errors.Invalid,
    errors.Throttled,
)
"""Errors that guarantee that nothing was written. After any other error, the write may still take effect."""
_MAX_ATTEMPTS = 4
"""Attempts to expire the old keys. The coordinator's status updates can cause conflicts."""


async def rotate(ctx: CommandContext, name: str, *, days: int, overlap_hours: int, restart: bool) -> None:
    """Rotate an agent's key. Old keys stay valid for ``overlap_hours``, to cover votes in flight."""
    agent = await find_agent(ctx, name)
    if agent is None:
        ctx.set_operation(f"rotate the key of agent {name}")
        raise ctx.build_error(f"there is no Agent {name}", "create the Agents: incident-commander keys init")
    now = ctx.now().replace(microsecond=0)
    end = now + timedelta(hours=overlap_hours)
    retained = _select_retained_keys(ctx, agent, now, end)
    await _require_secret(ctx, name)
    key = SigningKey.generate()
    public = build_public_key(key, now, timedelta(days=days))
    await store_private_key(ctx, name, key, exists=True, dry_run=True)
    await _publish_new_key(ctx, agent, retained, public)
    await _store_private_key(ctx, agent, key)
    ctx.out.print(styled(f"{name}: new key {key.key_id[:12]}, valid until {format_time(public.not_after)}"))
    for old in await _expire_old_keys(ctx, name, key.key_id, {k.key_id for k in retained}, end):
        ctx.out.print(styled(f"{name}: key {old.key_id[:12]} valid until {format_time(old.not_after)}"))
    if restart:
        await _restart(ctx, name)


def _select_retained_keys(ctx: CommandContext, agent: Agent, now: datetime, end: datetime) -> list[PublicKey]:
    """Return the keys to retain: those that are unexpired and become valid before ``end``."""
    ctx.set_operation(f"rotate the key of agent {agent.metadata.name}")
    retained = [k for k in agent.spec.public_keys if k.not_after > now and k.not_before < end]
    if len(retained) >= MAX_KEYS_PER_AGENT:
        first = min(k.not_after for k in retained)
        raise ctx.build_error(
            f"the Agent already has {len(retained)} valid keys, and the limit is {MAX_KEYS_PER_AGENT}",
            f"wait until {format_time(first)}, when the first one expires, or remove one from spec.publicKeys",
        )
    return retained


async def _require_secret(ctx: CommandContext, name: str) -> None:
    """Raise if the agent's Secret is missing. A wrong namespace or a lost Secret must not expire any key."""
    if await read_key(ctx, name, lenient=True) is not None:
        return
    raise CommandError(
        f"rotate the key of agent {name}; nothing was changed",
        f"there is no Secret {ctx.namespace}/{get_secret_name(name)}",
        f"specify the operator's namespace with -n; if it is {ctx.namespace} and the Secret was lost: "
        f"incident-commander keys init {ctx.flag()}",
        ExitCode.NOT_FOUND,
    )


async def _publish_new_key(ctx: CommandContext, agent: Agent, retained: list[PublicKey], public: PublicKey) -> None:
    """Add the new public key to the Agent, leaving the existing keys valid."""
    name = agent.metadata.name

    async def write() -> None:
        await publish(ctx, agent, [*retained, public])

    async def is_written() -> bool:
        current = await find_agent(ctx, name)
        return current is not None and any(k.key_id == public.key_id for k in current.spec.public_keys)

    try:
        await _write_and_confirm(write, is_written)
    except _DEFINITE_FAILURES:
        raise  # nothing was changed
    except errors.ClusterError as error:
        raise _build_error(
            ctx,
            error,
            f"publish the new public key in Agent {name}",
            f"the existing keys are still valid. If Agent {name} lists key {public.key_id[:12]}, remove it from "
            "spec.publicKeys: its private key was not stored. Then rotate again",
        ) from None


async def _store_private_key(ctx: CommandContext, agent: Agent, key: SigningKey) -> None:
    """Store the private key. If the write definitely failed, restore the Agent's previous keys."""
    name = agent.metadata.name
    tried = f"write Secret {ctx.namespace}/{get_secret_name(name)}"

    async def write() -> None:
        await store_private_key(ctx, name, key, exists=True)

    async def is_written() -> bool:
        current = await read_key(ctx, name, lenient=True)
        return current is not None and current.key_id == key.key_id

    try:
        await _write_and_confirm(write, is_written)
        return
    except _DEFINITE_FAILURES as refused:
        error: errors.ClusterError = refused
    except errors.ClusterError as unknown:
        raise _build_error(
            ctx,
            unknown,
            tried,
            f"the Secret may or may not have been written. Agent {name} lists the new key {key.key_id[:12]}, and the "
            "old keys are still valid. Rotate again when the API server is available",
        ) from None
    try:
        current = await find_agent(ctx, name)
        if current is not None:
            ctx.set_operation(f"restore the keys of Agent {name}")
            await publish(ctx, current, _restore_keys(agent.spec.public_keys, current.spec.public_keys, key.key_id))
    except errors.IncidentCommanderError as rollback_error:
        raise _build_error(
            ctx,
            error,
            tried,
            f"Agent {name} lists key {key.key_id[:12]}, whose private key was not stored, and the rollback failed "
            f"({rollback_error}): remove it from spec.publicKeys. The old keys are still valid",
        ) from None
    raise _build_error(
        ctx, error, tried, f"fix this and rotate again: Agent {name} was restored, and its keys are still valid"
    ) from None


async def _expire_old_keys(
    ctx: CommandContext, name: str, new: str, old_ids: set[str], end: datetime
) -> list[PublicKey]:
    """Set the old keys' expiry and return them. The Secret must already hold the new key."""
    tried = f"expire the old keys of Agent {name}"
    try:
        for attempts_left in reversed(range(_MAX_ATTEMPTS)):
            agent = await find_agent(ctx, name)
            if agent is None:
                raise errors.NotFound(f"Agent {name} was deleted meanwhile")
            listed = agent.spec.public_keys
            updated = [
                k.model_copy(update={"not_after": min(k.not_after, end)}) if k.key_id in old_ids else k for k in listed
            ]
            ctx.set_operation(tried)
            try:
                if updated != listed:
                    await publish(ctx, agent, updated)
            except errors.Conflict:
                if not attempts_left:
                    raise
            else:
                return [k for k in updated if k.key_id in old_ids]
    except errors.ClusterError as error:
        raise _build_error(
            ctx,
            error,
            tried,
            f"the new key {new[:12]} is stored and valid, but the old keys keep their original expiry. Restart "
            f"the agent: kubectl rollout restart deployment/agent-{name} {ctx.flag()}; then set their notAfter to "
            f"{format_time(end)}: kubectl edit agent {name}",
        ) from None
    raise AssertionError("the last attempt returns or raises")


def _restore_keys(before: Sequence[PublicKey], now: Sequence[PublicKey], new: str) -> list[PublicKey]:
    """Return the original keys plus any added concurrently, without the new key."""
    others = [k for k in now if k.key_id != new]
    dropped = [k for k in before if all(k.key_id != other.key_id for other in others)]
    return [*dropped, *others][-MAX_KEYS_PER_AGENT:]


async def _write_and_confirm(write: Callable[[], Awaitable[None]], was_applied: Callable[[], Awaitable[bool]]) -> None:
    """Run ``write``. If its outcome is unknown, check with ``was_applied`` and raise only if it did not take effect."""
    try:
        await write()
    except _DEFINITE_FAILURES:
        raise
    except errors.ClusterError:
        try:
            done = await was_applied()
        except errors.IncidentCommanderError:
            done = False
        if not done:
            raise


def _build_error(ctx: CommandContext, error: errors.ClusterError, operation: str, advice: str) -> CommandError:
    """Build an error whose advice describes the state of the interrupted rotation."""
    return CommandError(operation, str(error), advice, explain(error, operation, ctx.program).code)


async def _restart(ctx: CommandContext, name: str) -> None:
    """Restart the agent's Deployment to load the new key, or print instructions if there is none."""
    at = format_time(ctx.now())
    body = {"spec": {"template": {"metadata": {"annotations": {ANNOTATION_RESTARTED_AT: at}}}}}
    for deployment in (f"agent-{name}", "all-in-one"):
        ctx.set_operation(f"restart Deployment {ctx.namespace}/{deployment}, which still signs with the old key")
        try:
            await ctx.merge(kinds.DEPLOYMENT, ctx.namespace, deployment, body, FIELD_MANAGER)
        except errors.NotFound:
            continue
        except errors.ClusterError as error:
            raise ctx.build_error(
                str(error), f"the new key is stored: kubectl rollout restart deployment/{deployment} {ctx.flag()}"
            ) from None
        ctx.out.print(styled(f"{name}: restarting Deployment {deployment} to load the new key"))
        return
    ctx.out.print(styled(f"{name}: no Deployment found in namespace {ctx.namespace}; restart its process"))
