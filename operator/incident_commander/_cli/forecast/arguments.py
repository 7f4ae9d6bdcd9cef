"""Validate the options of ``forecast``."""

import math

import typer

from incident_commander._cli.work.span import parse_duration_option
from incident_commander._facts.forecasting.catalogue import Resource, load_catalogue
from incident_commander.api.quantity import parse_quantity

_MAX_DAYS = 365


def parse_seconds(text: str, option: str) -> int:
    """Parse a positive duration."""
    seconds = int(parse_duration_option(text, option, f"use {option} {text}").total_seconds())
    if not 0 < seconds <= _MAX_DAYS * 86400:
        raise typer.BadParameter(f"must be between 1s and {_MAX_DAYS}d", param_hint=option)
    return seconds


def parse_limit(text: str | None, *, allow_promql: bool) -> float | str:
    """Parse ``--limit`` as a Kubernetes quantity. Other text is PromQL, if that is allowed."""
    if not text:
        raise typer.BadParameter("is required with FILE or --query, for example --limit 10Gi", param_hint="--limit")
    try:
        limit = float(parse_quantity(text))
    except ValueError:
        if allow_promql:
            return text
        limit = math.nan
    if not 0 <= limit < math.inf:
        raise typer.BadParameter(f"{text!r} is not 0 or a positive quantity such as 10Gi", param_hint="--limit")
    return limit


def select_resources(names: list[str], query: str | None, limit: str | None, *, all_namespaces: bool) -> list[Resource]:
    """Return the user's query, the named resources, or all resources in scope."""
    if query:
        return [Resource("query", query, parse_limit(limit, allow_promql=True))]
    catalogue = {resource.name: resource for resource in load_catalogue()}
    if unknown := [name for name in names if name not in catalogue]:
        raise typer.BadParameter(f"{unknown[0]!r} is not one of {', '.join(catalogue)}", param_hint="--resource")
    if names:
        return [catalogue[name] for name in dict.fromkeys(names)]
    return [resource for resource in catalogue.values() if all_namespaces or "namespace" in resource.labels]
