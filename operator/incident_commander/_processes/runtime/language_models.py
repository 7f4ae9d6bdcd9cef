"""Parsing of ``LANGUAGE_MODELS_FILE``: models, task routing and spending limits."""

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal, InvalidOperation

from incident_agents._investigation.prompt import INVESTIGATE
from incident_commander._adapters.llm import DRIVERS, GUARDRAILS, bedrock, bedrock_catalogue
from incident_commander._adapters.llm.price import parse_dollars
from incident_commander._adapters.text_files import read_text_file
from incident_commander._core.ports import Guardrail, LanguageModel
from incident_commander._processes.runtime.drivers import Configured, parse_entries, read_yaml
from incident_commander._reporting.llm.budget import DEFAULT, Amount, Limits, Period
from incident_commander._reporting.llm.comparison import COMPARE
from incident_commander._reporting.llm.inquiries import INQUIRIES
from incident_commander.errors import ConfigurationError
from incident_commander.settings import PREFIX, Settings

_TASKS = {inquiry.task.name: inquiry.task for inquiry in INQUIRIES} | {INVESTIGATE.name: INVESTIGATE}
TASKS = tuple(_TASKS)
_LANGUAGE = re.compile(r"[a-z]{2,3}(-[A-Za-z0-9]{2,8}){0,3}")
_EXAMPLE = "{type: bedrock, model: ...}"
_RESERVE, _NAMESPACES, _GUARDRAIL = "reserve", "namespaces", "guardrail"


@dataclass(frozen=True, slots=True)
class Configuration:
    """The language model configuration, with defaults applied."""

    models: Mapping[str, LanguageModel]
    routes: Mapping[str, Sequence[str]]
    """Model names per task, in order of preference. An empty list disables the task."""
    limits: Limits
    guardrail: Guardrail | None = None
    language: str = ""
    """The output language, as a language tag."""
    investigation_seconds: float | None = None


def load_model_config(settings: Settings) -> Configuration:
    """Load the configuration file, if one is set. May raise ``ConfigurationError``."""
    file = settings.language_models_file
    if file is None:
        return Configuration({}, {}, DEFAULT)
    try:
        return parse_model_config(read_text_file(file))
    except OSError as error:
        raise ConfigurationError(f"{PREFIX}LANGUAGE_MODELS_FILE: {file} cannot be read: {error}") from error
    except ConfigurationError as error:
        raise ConfigurationError(f"{PREFIX}LANGUAGE_MODELS_FILE: {file}: {error}") from error


def load_limits(settings: Settings) -> Limits:
    """Load only the spending limits, which needs no model's credentials. May raise ``ConfigurationError``."""
    file = settings.language_models_file
    try:
        document = read_yaml(read_text_file(file)) if file else {}
    except OSError as error:
        raise ConfigurationError(f"{PREFIX}LANGUAGE_MODELS_FILE: {file} cannot be read: {error}") from error
    return _parse_limits(document.get("limits") if isinstance(document, Mapping) else None)


def parse_model_config(text: str) -> Configuration:
    """Parse YAML with the keys ``models``, ``tasks``, ``limits``, ``guardrail``, ``language``.

    Raises ``ConfigurationError``.
    """
    return build_model_config(read_yaml(text))


def build_model_config(parsed_yaml: object) -> Configuration:
    """Build the configuration from a parsed YAML document. May raise ``ConfigurationError``."""
    document = _parse_map(parsed_yaml, "it", ("models", "tasks", "limits", _GUARDRAIL, "language"))
    model_entries = build_models(document)
    models = {}
    for name, entry in model_entries.items():
        try:
            models[name] = entry.make()
        except ConfigurationError as error:
            raise ConfigurationError(f"model {name}: {error}") from error
    if not models:
        raise ConfigurationError(f"models is empty; add one, for example `small: {_EXAMPLE}`")
    declared = document.get("models")
    routes = _parse_routes(document.get("tasks"), [*declared] if isinstance(declared, Mapping) else [], models)
    limits, guardrail = _parse_limits(document.get("limits")), _parse_guardrail(document.get(_GUARDRAIL))
    return Configuration(models, routes, limits, guardrail, _parse_language(document.get("language")))


def build_models(config: Mapping[str, object]) -> dict[str, Configured[LanguageModel]]:
    """Return the configured models by name, expanding a Bedrock entry without ``model`` to a model family.

    May raise ``ConfigurationError``.
    """
    models: dict[str, Configured[LanguageModel]] = {}
    for name, entry in parse_entries(config.get("models") or {}, DRIVERS, "a model", _EXAMPLE).items():
        if entry.driver is not bedrock.DRIVER or "model" in entry.options:
            models[name] = entry
            continue
        if "region" not in entry.options:
            raise ConfigurationError(f"model {name}: region is missing")
        for part, options in bedrock_catalogue.get_default_models(entry.options).items():
            models[f"{name}-{part}"] = Configured(entry.driver, options)
    return models


def _parse_routes(
    tasks: object, declared: Sequence[str], models: Mapping[str, LanguageModel]
) -> dict[str, Sequence[str]]:
    """Return the models for each task. Each name in ``declared`` is a model or a model family."""
    known = {*declared, *models}
    capable: dict[str, Sequence[str]] = {
        task: [name for name in declared if _supports_task(task, name, models)] for task in TASKS
    }
    # Without families, only the comparison task needs a route; other tasks default to choosing by price.
    routes = {**capable} if known - {*models} else {COMPARE.name: capable[COMPARE.name]}
    for task, names in _parse_map(tasks, "tasks", TASKS).items():
        if not isinstance(names, list) or any(name not in known for name in names):
            raise ConfigurationError(
                f"tasks.{task} must be a list of models, the first choice first: {', '.join(declared)}"
            )
        if unsuitable := [name for name in names if not _supports_task(task, name, models)]:
            problem = "is an embedding model" if task != COMPARE.name else "is not an embedding model"
            if _TASKS[task].uses_tools:
                problem = "cannot call tools; use a chat model, such as one of type bedrock or openai"
            if knowledge := _TASKS[task].knowledge:
                problem = f"has no {knowledge}; guidance needs q-business, and recall a bedrock-agent with memory"
            raise ConfigurationError(f"tasks.{task}: {unsuitable[0]} {problem}")
        routes[task] = names
    return {
        task: [model for name in names for model in _expand_family(task, name, models)]
        for task, names in routes.items()
    }


def _supports_task(task: str, name: str, models: Mapping[str, LanguageModel]) -> bool:
    """Return True if the model suits the task. A family is treated as generative, not embedding."""
    needs = _TASKS[task]
    return needs.is_supported_by(models[name]) if name in models else not (needs.embeds or needs.knowledge)


def _expand_family(task: str, name: str, models: Collection[str]) -> Sequence[str]:
    if name in models:
        return [name]
    return [model for part in bedrock_catalogue.list_preferred_models(task) if (model := f"{name}-{part}") in models]


def _parse_guardrail(value: object) -> Guardrail | None:
    if not value:
        return None
    example = "{type: bedrock, region: ...}"
    try:
        return parse_entries({_GUARDRAIL: value}, GUARDRAILS, "a guardrail", example)[_GUARDRAIL].make()
    except ConfigurationError as error:
        raise ConfigurationError(f"{_GUARDRAIL}: {error}") from error


def _parse_language(value: object) -> str:
    tag = str(value or "")
    if tag and _LANGUAGE.fullmatch(tag) is None:
        raise ConfigurationError(f"language is {tag!r}; it must be a language tag, for example de or pt-BR")
    return tag


def _parse_limits(value: object) -> Limits:
    given = _parse_map(value, "limits", (*Period, _RESERVE, _NAMESPACES))
    caps = {**DEFAULT.caps, **_parse_caps(given, "limits", DEFAULT.caps)}
    reserve = _parse_integer(given.get(_RESERVE), f"limits.{_RESERVE}", DEFAULT.reserve)
    if reserve > 100:
        raise ConfigurationError(f"limits.{_RESERVE} is {reserve}; it must be a percentage from 0 to 100")
    by_namespace = given.get(_NAMESPACES) or {}
    if not isinstance(by_namespace, Mapping):
        raise ConfigurationError(f"limits.{_NAMESPACES} must be a map of namespaces, with * as the default")
    namespaces = {}
    for name, entry in by_namespace.items():
        path = f"limits.{_NAMESPACES}.{name}"
        namespaces[str(name)] = _parse_caps(_parse_map(entry, path, tuple(Period)), path, caps)
    return Limits(caps, reserve, namespaces)


def _parse_caps(config: Mapping[str, object], path: str, defaults: Mapping[Period, Amount]) -> dict[Period, Amount]:
    """Parse the caps for the given periods, filling missing values from ``defaults``."""
    caps = {}
    for period in Period:
        if not config.get(period):
            continue
        period_path = f"{path}.{period}"
        cap, default = _parse_map(config[period], period_path, ("dollars", "tokens")), defaults[period]
        money = parse_dollars({"dollars": str(cap["dollars"])}, "dollars") if "dollars" in cap else default.dollars
        caps[period] = Amount(money, _parse_integer(cap.get("tokens"), f"{period_path}.tokens", default.tokens))
    return caps


def _parse_map(value: object, path: str, allowed: Sequence[str]) -> Mapping[str, object]:
    """Return the value as a map, empty if unset. Raises ``ConfigurationError`` for other types or unknown keys."""
    if value in (None, ""):
        return {}
    expected = f"{path} must be a map that has {', '.join(allowed)}, and nothing else"
    if not isinstance(value, Mapping):
        raise ConfigurationError(expected)
    if unknown := [key for key in value if key not in allowed]:
        raise ConfigurationError(f"{expected}; it has {unknown[0]!r}")
    return value


def _parse_integer(value: object, path: str, default: int) -> int:
    if value in (None, ""):
        return default
    try:
        number = Decimal(str(value))  # Helm writes large numbers as 2e+07
        if number.is_finite() and 0 <= number < 10**12 and number == int(number):
            return int(number)
    except InvalidOperation:
        pass
    raise ConfigurationError(f"{path} is {value!r}; it must be a whole number")
