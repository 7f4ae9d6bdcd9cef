"""Language models: are they there, and may they be used? No question is sent to any."""

from __future__ import annotations

import asyncio
import json
import os
from collections.abc import Iterator, Mapping, Sequence
from datetime import timedelta
from pathlib import Path
from typing import TYPE_CHECKING, Any

from incident_commander.adapters.kubernetes.service_proxy import Reach
from incident_commander.api import kinds
from incident_commander.cli.doctor.asking import read, told
from incident_commander.cli.doctor.facts import Facts, Unread
from incident_commander.cli.doctor.finding import Finding, fail, ok, skipped, warn
from incident_commander.errors import ConfigurationError, NotAnswered, Unavailable
from incident_commander.evidence import fields
from incident_commander.ports import Cluster, LanguageModel, Object, Options

if TYPE_CHECKING:
    from incident_commander.runtime.drivers import Configured

_CHECK = "Language models"
_CONFIG_MAP, _FILE = "language-models", "language-models.yaml"
_ELSEWHERE = "AWS_ENDPOINT_URL_BEDROCK"
"""By which the SDK finds the service that knows of models; a model's ``url`` is that of ``bedrock-runtime``."""
_GUARDRAIL = "(guardrail)"
"""The key of the guardrail's finding, which cannot be a model's name."""
_SOON = timedelta(days=90)
_PAGE = "docs/aws.md has the rights"
_WORDS = {
    "NoCredentialsError": (
        "no credentials for AWS are found here",
        "log in to AWS, or call doctor in the coordinator's pod, which has a role",
    ),
    "ProfileNotFound": ("its profile is not in ~/.aws here", "call doctor in the coordinator's pod"),
    "AccessDeniedException": ("these credentials may not look", f"allow bedrock:GetFoundationModel; {_PAGE}"),
    "ExpiredTokenException": ("the credentials for AWS that are found here are over", "log in to AWS again"),
    "UnrecognizedClientException": ("AWS does not know the credentials that are found here", "log in to AWS again"),
}


async def look(
    cluster: Cluster, web: Reach, deployments: Sequence[Object] | Unread, facts: Facts
) -> Mapping[str, Finding] | Unread:
    """What is to be said of each model, by its name; nothing where none is configured. Raises no errors."""
    if told(deployments, "INCIDENT_COMMANDER_LANGUAGE_MODELS_FILE") is None:
        return {}
    stored = await read(lambda: cluster.get(kinds.CONFIG_MAP, facts.namespace, _CONFIG_MAP))
    if isinstance(stored, Unread):
        return stored
    # Who has no models need not load what they take.
    from incident_commander.adapters.options import NotInstalled
    from incident_commander.runtime.drivers import read_yaml
    from incident_commander.runtime.language_models import products, understood

    found: Mapping[str, Configured[LanguageModel]] = {}
    trouble = {}
    try:
        configured = read_yaml(fields.text(stored, "data", _FILE))
        found = products(configured)
        understood(_without_files(configured))
        if guardrail := configured.get("guardrail"):
            trouble[_GUARDRAIL] = await _check_guardrail({key: value for key, value in guardrail.items() if value})
    except ConfigurationError as error:
        if not isinstance(error.__cause__, NotInstalled):
            advice = "mend `languageModels` in the chart's values; docs/language-models.md has examples"
            trouble[""] = warn(_CHECK, f"none is asked, and Incidents go on without: {error}", advice)
    found = {name: one for name, one in found.items() if one.options.keys() >= {*one.driver.needs}}
    judged = await asyncio.gather(
        *(_judged(name, one.driver.name, one.options, web, facts) for name, one in found.items())
    )
    return trouble | dict(zip(found, judged, strict=True))


def _without_files(configured: object) -> Any:
    """Secrets are in the pod only."""
    if not isinstance(configured, Mapping):
        return configured
    kept = {key: value for key, value in configured.items() if not str(key).endswith("File")}
    return {key: _without_files(value) for key, value in kept.items()}


def language_models(facts: Facts) -> Iterator[Finding]:
    """Can those be asked that somebody named?"""
    if isinstance(facts.language_models, Unread):
        yield skipped(_CHECK, facts.language_models.why, f"ask for `get` on configmaps in {facts.namespace}")
    else:
        yield from facts.language_models.values()


async def _judged(name: str, type_: str, options: Options, web: Reach, facts: Facts) -> Finding:
    if type_ in ("bedrock", "bedrock-embeddings"):
        return await _of_bedrock(name, options, facts)
    if type_ in ("openai-compatible", "openai-embeddings"):
        return await _of_a_server(name, options, web)
    return skipped(_CHECK, f"{name}: {type_} cannot be looked at without a question", _PAGE)


async def _of_bedrock(name: str, options: Options, facts: Facts) -> Finding:
    from incident_commander.adapters import aws
    from incident_commander.adapters.llm.bedrock_standing import standing
    from incident_commander.adapters.options import installed

    what = f"{name}: {options['model']} in {options['region']}"
    if "url" in options and _ELSEWHERE not in os.environ:
        why = f"{what}: its `url` answers questions, and not whether it may be used"
        return skipped(_CHECK, why, f"name your endpoint of `bedrock` in {_ELSEWHERE}, and call doctor again")
    try:
        installed("botocore", "aws")
        found = await standing(_usable(options))
    except ConfigurationError as error:
        return skipped(_CHECK, f"{what}: {error}")
    except aws.ServiceError as error:
        if error.code in ("ResourceNotFoundException", "ValidationException"):
            return fail(_CHECK, f"{what}: there is no such model", "take an ID or a profile that this region has")
        why, advice = _WORDS.get(error.code, (str(error), f"call doctor in the coordinator's pod; {_PAGE}"))
        return skipped(_CHECK, f"{what}: {why}", advice)
    if found.obstacles:
        return fail(_CHECK, f"{what}: {'; '.join(found.obstacles)}", "open the model once in the console of Bedrock")
    until = f" until {found.ends:%Y-%m-%d}" if found.ends else ""
    if found.ends is not None and found.ends <= facts.now:
        return fail(_CHECK, f"{what}: it ended on {found.ends:%Y-%m-%d}", "choose another model")
    if found.legacy or (found.ends is not None and found.ends - facts.now < _SOON):
        return warn(_CHECK, f"{what}: it is a legacy model, and works{until or ' for a while'}", "choose another model")
    return ok(_CHECK, f"{what}: it is there, and may be used{until}")


async def _check_guardrail(options: Options) -> Finding:
    """Apply the guardrail to a fixed sentence: only a real request shows missing cross-region permissions."""
    from incident_commander.adapters import aws
    from incident_commander.adapters.llm.guardrails import BedrockGuardrail

    try:
        await BedrockGuardrail(_usable(options)).objection("The pod is ready.", answer=False)
    except NotAnswered as error:
        advice = "run doctor in the coordinator's pod to test its role; see Guardrails in docs/aws.md"
        if isinstance(error.__cause__, aws.ServiceError) and error.__cause__.status:
            return warn(_CHECK, f"no model is called while the guardrail fails: {error}", advice)
        return skipped(_CHECK, f"the guardrail cannot be tested from here: {error}", advice)
    return ok(_CHECK, "the guardrail responds")


def _usable(options: Options) -> Options:
    """Without a file of credentials that is in the pod only."""
    here = Path(options.get("credentialsFile", "")).is_file()
    return options if here else {key: value for key, value in options.items() if key != "credentialsFile"}


async def _of_a_server(name: str, options: Options, web: Reach) -> Finding:
    """https://platform.openai.com/docs/api-reference/models/list, which vLLM, Ollama and llama.cpp have, too."""
    base, separator, query = options.get("url", "").partition("?")
    url, model = f"{base.rstrip('/')}/models", options.get("model", "")
    try:
        answer = await web.get(url + separator + query)
    except Unavailable as error:
        return skipped(_CHECK, f"{name}: it cannot be asked from here: {error}", "call doctor in the coordinator's pod")
    if answer.status in (401, 403):
        return ok(_CHECK, f"{name}: its server answers, and wants a key, which doctor does not send")
    try:
        there = [str(one["id"]) for one in json.loads(answer.body)["data"]] if answer.status == 200 else []
    except (ValueError, KeyError, TypeError):
        there = []
    if there and model not in there:
        return warn(_CHECK, f"{name}: its server has no {model}; it has {', '.join(there[:5])}", "name one of these")
    if not there:
        return warn(_CHECK, f"{name}: {url} answers {answer.status}, and lists no models", "is `url` that of its API?")
    return ok(_CHECK, f"{name}: its server has {model}")
