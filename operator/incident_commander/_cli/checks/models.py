"""Check that the configured language models are available, without sending prompts."""

import asyncio
import json
import os
from collections.abc import Iterator, Mapping, Sequence
from datetime import timedelta
from pathlib import Path
from typing import Any

from incident_commander._adapters.kubernetes.service_proxy import ServiceClient
from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, fail, ok, skipped, warn
from incident_commander._cli.checks.inputs import find_env_value, read
from incident_commander._core.ports import Cluster, LanguageModel, Object, Options
from incident_commander._facts.kube import fields
from incident_commander.api import kinds
from incident_commander.errors import ConfigurationError, NotAnswered, Unavailable
lazy from incident_commander._adapters import aws
lazy from incident_commander._adapters.llm.bedrock_standing import fetch_model_availability
lazy from incident_commander._adapters.llm.guardrails import BedrockGuardrail
lazy from incident_commander._adapters.options import NotInstalled, require_installed
lazy from incident_commander._processes.runtime.drivers import Configured, read_yaml
lazy from incident_commander._processes.runtime.language_models import build_model_config, build_models
lazy from incident_commander._processes.runtime.model_checks.funding import find_funding_problems

_CHECK = "Language models"
_CONFIG_MAP, _FILE = "language-models", "language-models.yaml"
_ENDPOINT_VARIABLE = "AWS_ENDPOINT_URL_BEDROCK"
"""The SDK's override for the Bedrock control plane. A model's ``url`` points to ``bedrock-runtime`` instead."""
_GUARDRAIL = "(guardrail)"
"""The key of the guardrail's finding, which cannot be a model's name."""
_END_OF_LIFE_WARNING = timedelta(days=90)
_IAM_HINT = "see docs/reference/aws.md for the IAM permissions"
_CHECK_ADVICE = "run `incident-commander check-model` in the investigator's pod, or with --models FILE"
_AWS_ERROR_MESSAGES = {
    "NoCredentialsError": (
        "no local AWS credentials found",
        "log in to AWS, or run doctor in the coordinator's pod, which has an IAM role",
    ),
    "ProfileNotFound": ("the AWS profile is not in ~/.aws", "run doctor in the coordinator's pod"),
    "AccessDeniedException": ("access denied", f"allow bedrock:GetFoundationModel; {_IAM_HINT}"),
    "ExpiredTokenException": ("the local AWS credentials have expired", "log in to AWS again"),
    "UnrecognizedClientException": ("AWS does not recognise the local credentials", "log in to AWS again"),
}


async def check_models(
    cluster: Cluster, web: ServiceClient, deployments: Sequence[Object] | Unread, facts: Facts
) -> Mapping[str, Finding] | Unread:
    """Return a finding for each configured model, by name. Never raises."""
    if find_env_value(deployments, "INCIDENT_COMMANDER_LANGUAGE_MODELS_FILE") is None:
        return {}
    stored = await read(lambda: cluster.get(kinds.CONFIG_MAP, facts.namespace, _CONFIG_MAP))
    if isinstance(stored, Unread):
        return stored
    models: Mapping[str, Configured[LanguageModel]] = {}
    general_findings = {}
    try:
        configured = read_yaml(fields.text(stored, "data", _FILE))
        models = build_models(configured)
        config = build_model_config(_without_files(configured))
        if find_env_value(deployments, "INCIDENT_COMMANDER_INVESTIGATOR_URL") is not None:
            for name, (message, advice) in find_funding_problems(config).items():
                general_findings[f"{name} (budget)"] = warn(_CHECK, message, f"in `languageModels`, {advice}")
        if guardrail := configured.get("guardrail"):
            general_findings[_GUARDRAIL] = await _check_guardrail(
                {key: value for key, value in guardrail.items() if value}
            )
    except ConfigurationError as error:
        if isinstance(error.__cause__, NotInstalled):
            general_findings[""] = skipped(_CHECK, f"prices and limits cannot be checked here: {error}", _CHECK_ADVICE)
        else:
            advice = "fix `languageModels` in the chart's values; docs/reference/model-providers.md has examples"
            general_findings[""] = warn(
                _CHECK, f"invalid configuration, so Incidents are handled without models: {error}", advice
            )
    models = {name: model for name, model in models.items() if model.options.keys() >= {*model.driver.needs}}
    model_findings = await asyncio.gather(
        *(_check_model(name, model.driver.name, model.options, web, facts) for name, model in models.items())
    )
    return general_findings | dict(zip(models, model_findings, strict=True))


def _without_files(configured: object) -> Any:
    """Remove the ``*File`` options, whose Secrets are mounted only in the pod."""
    if not isinstance(configured, Mapping):
        return configured
    options = {key: value for key, value in configured.items() if not str(key).endswith("File")}
    return {key: _without_files(value) for key, value in options.items()}


def language_models(facts: Facts) -> Iterator[Finding]:
    """Yield the findings for the configured language models."""
    if isinstance(facts.language_models, Unread):
        yield skipped(
            _CHECK, facts.language_models.message, f"request `get` permission on configmaps in {facts.namespace}"
        )
    else:
        yield from facts.language_models.values()


async def _check_model(name: str, type_: str, options: Options, web: ServiceClient, facts: Facts) -> Finding:
    if type_ in ("bedrock", "bedrock-embeddings"):
        return await _check_bedrock_model(name, options, facts)
    if type_ in ("openai-compatible", "openai-embeddings"):
        return await _check_openai_server(name, options, web)
    advice = _IAM_HINT if "region" in options else _CHECK_ADVICE
    return skipped(_CHECK, f"{name}: {type_} cannot be checked without sending a prompt", advice)


async def _check_bedrock_model(name: str, options: Options, facts: Facts) -> Finding:
    label = f"{name}: {options['model']} in {options['region']}"
    if "url" in options and _ENDPOINT_VARIABLE not in os.environ:
        reason = f"{label}: `url` is an inference endpoint, which does not report model access"
        return skipped(_CHECK, reason, f"set {_ENDPOINT_VARIABLE} to your `bedrock` endpoint and run doctor again")
    try:
        require_installed("botocore", "aws")
        status = await fetch_model_availability(_drop_missing_credentials(options))
    except ConfigurationError as error:
        return skipped(_CHECK, f"{label}: {error}")
    except aws.ServiceError as error:
        if error.code in ("ResourceNotFoundException", "ValidationException"):
            return fail(
                _CHECK, f"{label}: model not found", "use a model ID or inference profile available in this region"
            )
        reason, advice = _AWS_ERROR_MESSAGES.get(
            error.code, (str(error), f"run doctor in the coordinator's pod; {_IAM_HINT}")
        )
        return skipped(_CHECK, f"{label}: {reason}", advice)
    if status.obstacles:
        return fail(_CHECK, f"{label}: {'; '.join(status.obstacles)}", "open the model once in the Bedrock console")
    until = f" until {status.end_of_life:%Y-%m-%d}" if status.end_of_life else ""
    if status.end_of_life is not None and status.end_of_life <= facts.now:
        return fail(_CHECK, f"{label}: reached end of life on {status.end_of_life:%Y-%m-%d}", "choose another model")
    if status.legacy or (status.end_of_life is not None and status.end_of_life - facts.now < _END_OF_LIFE_WARNING):
        return warn(_CHECK, f"{label}: legacy model, available{until or ' for a limited time'}", "choose another model")
    return ok(_CHECK, f"{label}: available{until}")


async def _check_guardrail(options: Options) -> Finding:
    """Apply the guardrail to a fixed sentence: only a real request shows missing cross-region permissions."""
    try:
        await BedrockGuardrail(_drop_missing_credentials(options)).objection("The pod is ready.", answer=False)
    except NotAnswered as error:
        advice = "run doctor in the coordinator's pod to test its role; see Guardrails in docs/reference/aws.md"
        if isinstance(error.__cause__, aws.ServiceError) and error.__cause__.status:
            return warn(_CHECK, f"no model is called while the guardrail fails: {error}", advice)
        return skipped(_CHECK, f"the guardrail cannot be tested from here: {error}", advice)
    return ok(_CHECK, "the guardrail responds")


def _drop_missing_credentials(options: Options) -> Options:
    """Drop ``credentialsFile`` if the file does not exist locally."""
    exists = Path(options.get("credentialsFile", "")).is_file()
    return options if exists else {key: value for key, value in options.items() if key != "credentialsFile"}


async def _check_openai_server(name: str, options: Options, web: ServiceClient) -> Finding:
    """Check that an OpenAI-compatible server, such as vLLM, Ollama or llama.cpp, lists the model.

    See https://platform.openai.com/docs/api-reference/models/list.
    """
    base, separator, query = options.get("url", "").partition("?")
    url, model = f"{base.rstrip('/')}/models", options.get("model", "")
    try:
        response = await web.get(url + separator + query)
    except Unavailable as error:
        return skipped(_CHECK, f"{name}: unreachable from here: {error}", "run doctor in the coordinator's pod")
    if response.status in (401, 403):
        if "apiKeyFile" not in options:
            problem = f"{name}: the server returned {response.status}, and no API key is configured"
            return warn(_CHECK, problem, "name the key's Secret in the model's `apiKeyFile`")
        return skipped(_CHECK, f"{name}: the server requires the API key, which doctor does not read", _CHECK_ADVICE)
    try:
        available = [str(entry["id"]) for entry in json.loads(response.body)["data"]] if response.status == 200 else []
    except ValueError, KeyError, TypeError:
        available = []
    if available and model not in available:
        return warn(
            _CHECK,
            f"{name}: the server does not offer {model}; available: {', '.join(available[:5])}",
            "configure one of these models",
        )
    if not available:
        return warn(
            _CHECK, f"{name}: {url} returned {response.status} and no models", "set `url` to the API's base URL"
        )
    return ok(_CHECK, f"{name}: the server offers {model}")
