"""Amazon Bedrock Guardrails: `ApplyGuardrail` for a configured guardrail, otherwise `InvokeGuardrailChecks`."""

from collections.abc import Iterator, Mapping
from decimal import Decimal, InvalidOperation
from typing import Any

from incident_commander._adapters import aws
from incident_commander._adapters.llm.asking_aws import get_region, invoke_aws
from incident_commander._core.ports import Driver, Guardrail, Options
from incident_commander.errors import ConfigurationError, NotAnswered

_TIMEOUT_SECONDS = 10.0
_SETTINGS = {
    "region": "AWS Region, for example eu-central-1",
    "guardrail": "guardrail ID or ARN; defaults to Bedrock's built-in checks",
    "version": "guardrail version; defaults to DRAFT",
    "score": "score from 0 to 1 at which a built-in check blocks text; defaults to 0.5",
    **aws.SETTINGS,
}
_DEFAULT_SCORE = "0.5"
_ATTACKS = ("JAILBREAK", "PROMPT_INJECTION")
_CONTENT = ("HATE", "INSULTS", "SEXUAL")
"""Excludes violence and misconduct, because incidents mention killed processes and attacks."""
_SECRETS = ("AWS_ACCESS_KEY", "AWS_SECRET_KEY", "PASSWORD")


class BedrockGuardrail:
    """``ports.Guardrail``."""

    def __init__(self, options: Options) -> None:
        self._options = options

    async def objection(self, text: str, *, answer: bool) -> str:
        """Return why Bedrock Guardrails blocks the text, or an empty string.

        ``answer`` marks model output rather than a prompt. Raises ``NotAnswered`` if the check fails.
        """
        if not text:
            return ""
        check = self._apply_guardrail if "guardrail" in self._options else self._invoke_checks
        try:
            return await check(text, answer=answer)
        except (KeyError, TypeError, AttributeError) as error:
            raise NotAnswered(f"the guardrail returned a malformed response: {type(error).__name__} {error}") from error

    async def _apply_guardrail(self, text: str, *, answer: bool) -> str:
        arguments = {
            "guardrailIdentifier": self._options["guardrail"],
            "guardrailVersion": self._options.get("version", "DRAFT"),
            "source": "OUTPUT" if answer else "INPUT",
            "content": [{"text": {"text": text}}],
        }
        response = await invoke_aws(self._options, "bedrock-runtime", "apply_guardrail", arguments, _TIMEOUT_SECONDS)
        if response["action"] == "NONE":
            return ""
        reasons = sorted({reason for assessment in response["assessments"] for reason in _reasons(assessment)})
        return f"the guardrail intervened: {', '.join(reasons) or response.get('actionReason', 'no reason is given')}"

    async def _invoke_checks(self, text: str, *, answer: bool) -> str:
        """Return why Bedrock's built-in checks block the text, or an empty string.

        Prompts are checked for attacks, model output (``answer``) for harmful content, and both for secrets.
        """
        # Only input can carry a prompt attack. Only output is content-filtered, because logs can be offensive.
        filters = {"contentFilter": _CONTENT} if answer else {"promptAttack": _ATTACKS}
        checks = {name: {"categories": [{"category": item} for item in kinds]} for name, kinds in filters.items()}
        arguments = {
            "messages": [{"role": "assistant" if answer else "user", "content": [{"text": text}]}],
            "checks": {**checks, "sensitiveInformation": {"entities": [{"type": item} for item in _SECRETS]}},
        }
        response = await invoke_aws(
            self._options, "bedrock-runtime", "invoke_guardrail_checks", arguments, _TIMEOUT_SECONDS
        )
        threshold = float(self._options.get("score", _DEFAULT_SCORE))
        scores = [
            (item.get("category") or item["type"], item.get("severityScore", item.get("confidenceScore", 0.0)))
            for result in response["results"].values()
            for item in result["results"]
        ]
        reasons = sorted({name for name, score in scores if score >= threshold})
        return f"Bedrock's checks blocked the text: {', '.join(reasons)}" if reasons else ""


def _reasons(assessment: Mapping[str, Any]) -> Iterator[str]:
    """Yield the names of the filters that intervened, never the matched text."""
    for policy in assessment.values():
        lists = (
            [entries for entries in policy.values() if isinstance(entries, list)] if isinstance(policy, dict) else []
        )
        for entry in (entry for entries in lists for entry in entries):
            if isinstance(entry, dict) and entry.get("action", "NONE") != "NONE":
                yield str(entry.get("name") or entry.get("type") or "a word")


def _check(options: Options) -> None:
    """Validate the Bedrock guardrail's options. Raises ``ConfigurationError``."""
    get_region(options)
    try:
        valid = 0 < Decimal(options.get("score", _DEFAULT_SCORE)) <= 1
    except InvalidOperation:
        valid = False
    if not valid:
        raise ConfigurationError(f"score is {options['score']!r}; it must be a number above 0, and at most 1")
    aws.check(options)


DRIVER: Driver[Guardrail] = Driver("bedrock", _SETTINGS, BedrockGuardrail, _check, ("region",))
