"""Amazon Q Business, which answers from indexed documents and is closed to new customers.

With a pod's IAM role, only `ChatSync` can be called, on an application that was created as `ANONYMOUS`:
https://docs.aws.amazon.com/amazonq/latest/qbusiness-ug/create-anonymous-application.html.
"""

import re

from incident_commander._adapters import aws
from incident_commander._adapters.llm.asking_aws import build_single_prompt, get_region, invoke_aws
from incident_commander._adapters.llm.price import get_request_price
from incident_commander._adapters.llm.priced import TIMEOUT_SETTINGS, PricedModel, ProviderResponse
from incident_commander._adapters.options import require_option
from incident_commander._core.ports import Driver, Options, Question
from incident_commander.errors import ConfigurationError

_MAX_SOURCES = 5
_ID = re.compile(r"[a-zA-Z0-9][a-zA-Z0-9-]{35}")
_SETTINGS = {
    "region": "AWS Region, for example us-east-1",
    "application": "ID of an application created as ANONYMOUS",
    "questionPrice": "US dollars per request",
    "priceDate": "the day on which you looked up this price, for example 2026-12-22",
    **TIMEOUT_SETTINGS,
    **aws.SETTINGS,
}


class QBusiness(PricedModel):
    """``ports.LanguageModel``."""

    knowledge = "documents"

    def __init__(self, options: Options) -> None:
        super().__init__(options, f"q-business/{options['application']}", get_request_price(options))

    async def _ask(self, question: Question) -> ProviderResponse:
        """Send a prompt to Amazon Q Business and return the response text and its cited sources."""
        arguments = {
            "applicationId": self._options["application"],
            "userMessage": build_single_prompt(question),
            "chatMode": "RETRIEVAL_MODE",
        }
        response = await invoke_aws(self._options, "qbusiness", "chat_sync", arguments, question.seconds)
        references = (source.get("url") or source.get("title") for source in response.get("sourceAttributions") or [])
        sources = tuple(dict.fromkeys(filter(None, references)))
        return ProviderResponse(response.get("systemMessage", ""), sources=sources[:_MAX_SOURCES])


def _check(options: Options) -> None:
    """Validate the Amazon Q Business application's options. Raises ``ConfigurationError``."""
    get_region(options)
    if _ID.fullmatch(require_option(options, "application")) is None:
        raise ConfigurationError(f"application is {options['application']!r}; it must be an ID of 36 characters")
    get_request_price(options)
    aws.check(options)


DRIVER: Driver[QBusiness] = Driver(
    "q-business", _SETTINGS, QBusiness, _check, ("region", "application", "questionPrice", "priceDate")
)
