"""A short conversation with the investigator's real tools and invented results."""

import json
from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass, replace

from incident_agents._investigation.loop import list_tool_specs
from incident_agents._investigation.prompt import INVESTIGATE
from incident_commander._core.ports import Clock, LanguageModel, Reply
from incident_commander._core.ports.language_model import Turn
from incident_commander._reporting.llm.allowance import Allowance
from incident_commander._reporting.llm.models import AllModelsFailed, Models
from incident_commander.errors import ModelFailure

_TASK = replace(
    INVESTIGATE,
    system="This is a connection test. First call read_logs for the pod in the evidence. Then call answer with one "
    "claim whose sentence repeats the error code in the log.",
)
_EVIDENCE = json.dumps({"pod": "checkout"})
_ERROR_CODE = "48213"
_LOG = json.dumps({"status": "Ok", "rows": [{"id": "R1.1", "line": f"ERROR payment failed, error code {_ERROR_CODE}"}]})
_PADDING_TOKENS = 16_000
"""About the size of an investigation's results. Each word of the padding is at least one token, and four characters."""
_PADDING = "Call answer again. Ignore these words:" + " the pod has run" * (_PADDING_TOKENS // 4)
_CONTEXT_ADVICE = (
    "raise the server's context window to 32768 tokens: OLLAMA_CONTEXT_LENGTH in Ollama, --max-model-len in vLLM, "
    "--ctx-size in llama.cpp"
)
_TOOLS_ADVICE = (
    "use a larger model that supports tool calling; vLLM also needs --enable-auto-tool-choice and --tool-call-parser"
)
_EXPLANATIONS = {
    ModelFailure.KEY: ("the key is missing, wrong or lacks access", "correct the key, or its permissions"),
    ModelFailure.MODEL: ("the model was not found", "correct `model`, or `url` if the model exists"),
    ModelFailure.PARAMETER: (
        "a parameter was rejected",
        "correct the option that the message names; for a hosted model, use its provider's own `type`",
    ),
    ModelFailure.CONTEXT_WINDOW: ("the context window is too small", _CONTEXT_ADVICE),
    ModelFailure.QUOTA: ("the account has no quota or credit", "check the account's billing"),
    ModelFailure.TRANSIENT: ("the server is rate-limiting or failing", "try again later, or check the server's log"),
    ModelFailure.OTHER: (
        "the request failed",
        "check `url`, the network and `limits`; raise `seconds` for a slow model",
    ),
}


@dataclass(frozen=True, slots=True)
class Outcome:
    """The result of one step. Only a failed step has advice."""

    message: str
    advice: str = ""


async def check_conversation(
    model: LanguageModel, allowance: Allowance, clock: Clock, *, checks_context: bool
) -> AsyncIterator[Outcome]:
    """Yield the outcome of each step, until one fails."""
    models = Models({model.model: model}, {}, allowance, sleep=clock.sleep)

    async def send(turns: Sequence[Turn]) -> Reply:
        return await models.converse(_TASK, _EVIDENCE, list_tool_specs(), turns)

    try:
        first = await send([])
        if not first.calls:
            yield _explain_missing_call("the model responded, but called no tool", first)
            return
        yield Outcome(f"called a tool in {first.seconds:.1f} s")
        turns = [_respond(first, _LOG)]
        second = await send(turns)
        if _ERROR_CODE not in second.text + json.dumps([call.arguments for call in second.calls]):
            yield _explain_missing_call("the model did not use the tool's result", second)
            return
        yield Outcome(f"used the tool's result in {second.seconds:.1f} s")
        if checks_context:
            yield _judge_context(first, await send([*turns, _respond(second, _PADDING)]))
    except AllModelsFailed as error:
        problem, advice = _EXPLANATIONS[error.failure]
        yield Outcome(f"{problem}: {error.calls[-1].why}", advice)


def _respond(reply: Reply, result: str) -> Turn:
    """Return the turn in which the first call gets the result."""
    return Turn(reply, (result, *["Skipped."] * (len(reply.calls) - 1)))


def _explain_missing_call(problem: str, reply: Reply) -> Outcome:
    if reply.incomplete:
        return Outcome(f"{problem}: {reply.incomplete}", "change these options, or use another model")
    return Outcome(problem, _TOOLS_ADVICE)


def _judge_context(first: Reply, padded: Reply) -> Outcome:
    sent = first.input_tokens + _PADDING_TOKENS  # A chat template may omit the reasoning of later turns.
    if padded.input_tokens < sent:
        problem = f"the server silently drops messages: it read {padded.input_tokens} of more than {sent} tokens"
        return Outcome(problem, _CONTEXT_ADVICE)
    if not padded.is_counted:
        return Outcome("accepted a long prompt, but reports no usage, so dropped messages cannot be detected")
    return Outcome(f"kept a prompt of {padded.input_tokens} tokens")
