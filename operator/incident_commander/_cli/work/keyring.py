"""``keys init`` and ``keys list``: manage private keys in Secrets and public keys in Agents.

This controls which agents can vote, so only administrators and the chart's hook Job may do it. The Secret write is
dry-run first, so that no key is published that cannot be stored. The Agent is written before the Secret, so that an
agent never signs with an unpublished key.
"""

import base64
import binascii
from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_commander._cli.render.text import styled
from incident_commander._cli.work.session import CommandContext, read_as
from incident_commander._core.consensus.envelope import is_key_valid
from incident_commander._core.consensus.keys import SigningKey
from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.agent import Agent, AgentSpec, PublicKey
from incident_commander.api.meta import format_time
from incident_commander.api.names import ANNOTATION_KEY_ID
from incident_commander.api.role import Role
from incident_commander.errors import ClusterError, ConfigurationError, IncidentCommanderError, NotFound

CLOCK_MARGIN = timedelta(minutes=5)
"""New keys are backdated by this much, in case the verifier's clock is behind."""
FIELD_MANAGER = "incident-commander-keys"
EXPIRY_WARNING = timedelta(days=30)
"""Warn about keys that expire within this period."""
MAX_KEYS_PER_AGENT = 4
"""The CRD's limit on keys per Agent."""
_VOTES_IGNORED = "its votes are ignored"
_LABELS = {"app.kubernetes.io/part-of": "incident-commander"}


def get_secret_name(agent: str) -> str:
    """Return the name of the Secret with an agent's private key. Only that agent mounts it."""
    return f"agent-{agent}-key"


async def init(ctx: CommandContext, *, days: int) -> None:
    """Create any missing keys for the six agents. Idempotent."""
    for role in Role:
        result = await _ensure_key(ctx, role, timedelta(days=days))
        ctx.out.print(styled(f"{role.value:14} {result}"))


async def show(ctx: CommandContext) -> None:
    """Print each agent's keys with their validity, marking the one in use."""
    now = ctx.now()
    agents = await ctx.agents()
    try:
        signing, lease_error = _map_signing_keys(await ctx.cluster.list(kinds.LEASE, ctx.namespace)), ""
    except ClusterError as error:
        signing, lease_error = {}, f" (Leases of {ctx.namespace} cannot be read: {error})"
    for agent in agents:
        name, keys = agent.metadata.name, sorted(agent.spec.public_keys, key=lambda k: k.not_after)
        active_key_id = signing.get(name)
        remedy = await _suggest_key_fix(ctx, name, keys, active_key_id, now) if active_key_id else ""
        for key in keys:
            mark = "*" if key.key_id == active_key_id else " "
            status = _describe_key(key, keys, now, remedy=remedy if key.key_id == active_key_id else "")
            ctx.out.print(styled(f"{name:14}{mark}{key.key_id[:12]}  {status}"))
        if active_key_id and all(key.key_id != active_key_id for key in keys):
            ctx.out.print(styled(f"{name:14}*{active_key_id[:12]}  NOT LISTED, {_VOTES_IGNORED}: {remedy}"))
    if signing:
        ctx.out.print(styled("* the key that the agent's process signs with"))
    unreported = [agent.metadata.name for agent in agents if agent.metadata.name not in signing]
    if unreported:
        ctx.out.print(styled(f"unknown signing key: {', '.join(unreported)}{lease_error}"))


def _map_signing_keys(leases: Sequence[Object]) -> dict[str, str]:
    """Map each agent to the ID of the signing key reported in its held Lease."""
    key_ids = {}
    for lease in leases:
        agent = str(lease["metadata"]["name"]).removeprefix("agent-")
        key_id = (lease["metadata"].get("annotations") or {}).get(ANNOTATION_KEY_ID)
        if key_id and (lease.get("spec") or {}).get("holderIdentity"):
            key_ids[agent] = str(key_id)
    return key_ids


async def _suggest_key_fix(
    ctx: CommandContext, name: str, keys: Sequence[PublicKey], active_key_id: str, now: datetime
) -> str:
    """Suggest how to move an agent to its newest valid key.

    A restart is enough only if the Secret holds a different, valid key. Otherwise suggest rotation.
    """
    newest = max((k for k in keys if is_key_valid(k, now)), key=lambda k: k.not_after, default=None)
    if newest is not None and newest.key_id == active_key_id:
        return ""
    rotate = f"incident-commander keys rotate {name} {ctx.flag()}"
    try:
        stored = await read_key(ctx, name)
    except IncidentCommanderError:
        return rotate
    if stored is None:
        return f"its Secret is missing: incident-commander keys init {ctx.flag()}, then restart it"
    if stored.key_id != active_key_id and any(k.key_id == stored.key_id and is_key_valid(k, now) for k in keys):
        return f"restart it, its Secret holds {stored.key_id[:12]}"
    return rotate


def _describe_key(key: PublicKey, keys: Sequence[PublicKey], now: datetime, *, remedy: str) -> str:
    """Describe a key's status. A superseded key needs no rotation.

    ``remedy`` is set if the agent signs with this key although it is not the newest valid one.
    """
    superseded = any(
        k.not_before >= key.not_before and k.not_after > key.not_after and is_key_valid(k, now) for k in keys
    )
    if remedy and not is_key_valid(key, now):
        not_yet_valid = key.not_before > now
        when = (
            f"valid from {format_time(key.not_before)}" if not_yet_valid else f"EXPIRED at {format_time(key.not_after)}"
        )
        return f"{when}, {_VOTES_IGNORED}: {remedy}"
    if not superseded:
        return _describe_validity(key, now)
    if key.not_after <= now:
        return f"previous key, expired at {format_time(key.not_after)}"
    until = f"previous key, expires at {format_time(key.not_after)}"
    return f"{until}; STILL IN USE, before it expires: {remedy}" if remedy else until


async def _ensure_key(ctx: CommandContext, role: Role, validity: timedelta) -> str:
    """Ensure that the agent has a stored and published key, and describe the result."""
    name, now = role.value, ctx.now().replace(microsecond=0)
    agent, key = await find_agent(ctx, name), await read_key(ctx, name)
    listed = {k.key_id: k for k in agent.spec.public_keys} if agent is not None else {}
    if key is not None and key.key_id in listed:
        return f"key unchanged; {_describe_validity(listed[key.key_id], now)}"
    # Reuse the key of an existing Secret. Always publish the Secret's key, or the agent's votes are ignored.
    private_key = key or SigningKey.generate()
    public = build_public_key(private_key, now, validity)
    if key is None:
        await store_private_key(ctx, name, private_key, exists=False, dry_run=True)
    if agent is None:
        await _create_agent(ctx, name, AgentSpec(role=role, service_account=f"agent-{name}", public_keys=[public]))
        action = "key created" if key is None else "registered the key from its Secret"
    else:
        unexpired = [k for k in listed.values() if k.not_after > now][1 - MAX_KEYS_PER_AGENT :]
        await publish(ctx, agent, [*unexpired, public])
        action = "Secret was missing: key created" if key is None else "published the key from its Secret"
    if key is None:
        await store_private_key(ctx, name, private_key, exists=False)
    return f"{action}; valid until {format_time(public.not_after)}"


async def find_agent(ctx: CommandContext, name: str) -> Agent | None:
    """Return the Agent, or None if it does not exist. Raises ``CommandError`` if it is invalid."""
    ctx.set_operation(f"read Agent {name}")
    try:
        return read_as(Agent, await ctx.cluster.get(kinds.AGENT, None, name), ctx.operation)
    except NotFound:
        return None


async def read_key(ctx: CommandContext, name: str, *, lenient: bool = False) -> SigningKey | None:
    """Return the private key from the agent's Secret, or None if there is no Secret.

    An unusable key raises ``CommandError``, unless ``lenient`` is set because rotation will replace it.
    """
    secret = get_secret_name(name)
    ctx.set_operation(f"read Secret {ctx.namespace}/{secret}")
    try:
        stored = await ctx.cluster.get(kinds.SECRET, ctx.namespace, secret)
    except NotFound:
        return None
    try:
        return SigningKey.from_pem(base64.b64decode((stored.get("data") or {})[f"{name}.pem"], validate=True))
    except KeyError:
        problem = f"the Secret has no {name}.pem"
    except (ConfigurationError, binascii.Error, ValueError) as error:
        problem = str(error)
    if lenient:
        return SigningKey.generate()
    raise ctx.build_error(problem, f"replace it: incident-commander keys rotate {name} {ctx.flag()}")


def build_public_key(key: SigningKey, now: datetime, validity: timedelta) -> PublicKey:
    """Return the public key entry, valid from shortly before ``now`` for ``validity``."""
    return key.public_key(now - CLOCK_MARGIN, now + validity)


async def _create_agent(ctx: CommandContext, name: str, spec: AgentSpec) -> None:
    ctx.set_operation(f"create Agent {name}")
    body = kinds.AGENT.body(metadata={"name": name, "labels": _LABELS}, spec=spec.to_json())
    await ctx.cluster.create(kinds.AGENT, None, body, field_manager=FIELD_MANAGER)


async def publish(ctx: CommandContext, agent: Agent, keys: Sequence[PublicKey]) -> None:
    """Replace the Agent's public keys. Raises ``Conflict`` if the Agent has changed since it was read."""
    name = agent.metadata.name
    ctx.set_operation(f"publish the new public key in Agent {name}")
    body: Object = {"spec": {"publicKeys": [k.to_json() for k in keys]}}
    if agent.metadata.resource_version:
        body["metadata"] = {"resourceVersion": agent.metadata.resource_version}
    await ctx.merge(kinds.AGENT, None, name, body, FIELD_MANAGER)


async def store_private_key(
    ctx: CommandContext, name: str, key: SigningKey, *, exists: bool, dry_run: bool = False
) -> None:
    """Write the private key to the agent's Secret, or only validate the write if ``dry_run`` is set."""
    secret = get_secret_name(name)
    ctx.set_operation(
        f"write Secret {ctx.namespace}/{secret}{'; nothing was changed' if dry_run else ''}", ctx.namespace
    )
    data = {f"{name}.pem": base64.b64encode(key.to_pem()).decode()}
    if exists:
        await ctx.merge(kinds.SECRET, ctx.namespace, secret, {"data": data}, FIELD_MANAGER, dry_run=dry_run)
        return
    metadata = {"name": secret, "namespace": ctx.namespace, "labels": _LABELS}
    body = kinds.SECRET.body(metadata=metadata, type="Opaque", data=data)
    await ctx.cluster.create(kinds.SECRET, ctx.namespace, body, dry_run=dry_run, field_manager=FIELD_MANAGER)


def _describe_validity(key: PublicKey, now: datetime) -> str:
    if key.not_after <= now:
        return f"EXPIRED at {format_time(key.not_after)}: rotate it"
    if key.not_before > now:
        return f"valid from {format_time(key.not_before)}"
    soon = ", expires soon: rotate it" if key.not_after - now < EXPIRY_WARNING else ""
    return f"valid until {format_time(key.not_after)}, {(key.not_after - now).days} days{soon}"
