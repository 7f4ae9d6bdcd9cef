"""Lifecycle and access checks for Amazon Bedrock models. The model is not invoked."""

from dataclasses import dataclass
from datetime import datetime
from typing import Any

from incident_commander._adapters import aws
from incident_commander._adapters.llm.bedrock_catalogue import strip_profile_prefix
from incident_commander._core.ports import Options

_TIMEOUT_SECONDS = 10.0
_OBSTACLES = {
    "regionAvailability": ("AVAILABLE", "it is not offered in this region"),
    "entitlementAvailability": ("AVAILABLE", "this account has no access to it"),
    "authorizationStatus": ("AUTHORIZED", "this account is not authorized to use it"),
}


@dataclass(frozen=True, slots=True)
class ModelAvailability:
    """A model's lifecycle status. ``obstacles`` lists the reasons why the account cannot use it."""

    legacy: bool
    end_of_life: datetime | None
    obstacles: tuple[str, ...]


async def fetch_model_availability(options: Options) -> ModelAvailability:
    """Fetch the configured model's lifecycle and access status. Raises ``aws.ServiceError``."""

    async def ask(operation: str, **arguments: str) -> dict[str, Any]:
        # The url option is a bedrock-runtime endpoint, not the control plane.
        control_options = {name: value for name, value in options.items() if name != "url"}
        return await aws.request(
            control_options, "bedrock", options["region"], operation, arguments, seconds=_TIMEOUT_SECONDS
        )

    model = options["model"]
    if "inference-profile/" in model or strip_profile_prefix(model) != model:
        profile = await ask("get_inference_profile", inferenceProfileIdentifier=model)
        model = profile["models"][0]["modelArn"].rpartition("/")[2]
    details = (await ask("get_foundation_model", modelIdentifier=model))["modelDetails"]
    access = await ask("get_foundation_model_availability", modelId=details["modelId"])
    obstacles = [message for name, (expected, message) in _OBSTACLES.items() if access[name] != expected]
    if access["agreementAvailability"]["status"] != "AVAILABLE":
        obstacles.append("its model agreement has not been accepted")
    lifecycle = details.get("modelLifecycle", {"status": "ACTIVE"})
    return ModelAvailability(lifecycle["status"] == "LEGACY", lifecycle.get("endOfLifeTime"), tuple(obstacles))
