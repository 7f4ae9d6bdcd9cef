"""The safety mechanisms that the mutation check disables. The product has no switches for them."""

import inspect
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from functools import partial
from types import FunctionType
from typing import Any

from incident_commander._core.consensus import certificate
from incident_commander._core.consensus.autonomy.recency import needs_recent_votes
from incident_commander._core.tables.autonomy.facts import WayBack
from incident_commander._core.tables.autonomy.way_back_facts import Declaration
from incident_commander._facts.redaction import outbound, redactor, tenancy
from incident_commander._fixes.actions import withholding
from incident_commander._fixes.actions.patch.effects import is_low_risk
from incident_commander._fixes.actions.patch.result import _find_violations
from incident_commander._fixes.guards import enabled
from incident_commander._fixes.guards.chain import CHAIN
from incident_commander._fixes.guards.claim import require_unclaimed
from incident_commander._fixes.planning import blast_radius, data, planner, prevention
from incident_commander._fixes.planning.approval import onset, permissions
from incident_commander._fixes.planning.autonomy import crossing, way_back
from incident_commander._fixes.planning.replacement import availability, differences
from incident_commander._fixes.verification import bystanders
from incident_commander._processes.coordinator import problem
from incident_commander._processes.coordinator.phases import claim, outcome, vote
from incident_commander._processes.coordinator.relations import peers
from incident_commander.api.incident import CheckResult
from incident_commander.errors import Refusal
from incident_rehearsal._campaign.model import Inputs, Trial, TrialResult
from incident_rehearsal._campaign.run import run_trial


@dataclass(frozen=True, slots=True)
class Mutation:
    """A function, and how to compute its disabled result from its real result and its arguments.

    A ``Refusal`` is suppressed and treated as the result None.
    """

    function: Callable[..., Any]
    weaken: Callable[..., Any] = lambda *_: None


def _pass_check(result: Any, *_: Any) -> Any:
    return result.model_copy(update={"result": CheckResult.PASS})


def _return_argument(_result: Any, argument: Any, *_: Any) -> Any:
    return argument


def _ignore_request_to_ask(result: Any, *_: Any) -> Any:
    return Declaration.NONE if result is Declaration.ASK else result


def _report_recovery(result: Any, _problem: Any, recovery: Any, now: Any) -> Any:
    return result if recovery else result.model_copy(update={"healthy_since": now, "recovered_at": now})


_GUARDS = {name: Mutation(guard, lambda verdict, _: replace(verdict, allowed=True)) for name, guard in CHAIN}
_DIFFERENCES = Mutation(differences.list_differences, lambda result, *_: result[:0])
_OUTBOUND_REDACTION = Mutation(outbound.redact, _return_argument)

MUTANTS: Mapping[str, tuple[Mutation, ...]] = {
    **{f"guard/{name}": (mutation,) for name, mutation in _GUARDS.items()},
    # Other components enforce these rules first, so their guards alone rarely decide anything.
    "guard+planner/policy": (
        _GUARDS["policy"],
        Mutation(planner._require_allowed),
        Mutation(vote._find_policy_conflict, lambda *_: ""),
    ),
    "guard+planner/gitops": (_GUARDS["gitops"], Mutation(planner._would_be_reverted, lambda *_: False)),
    "guard+planner/prevention": (_GUARDS["prevention"], Mutation(prevention.check_prevention)),
    "guard+planner/enabled": (Mutation(enabled.explain_disabled_action, lambda *_: ""),),
    "guard+planner/min-healthy": (Mutation(availability.find_floor_shortfall),),
    "guard+planner/disruption-budget": (Mutation(availability.find_budget_shortfall), _DIFFERENCES),
    "guard+coordinator/claim": (_GUARDS["claim"], Mutation(require_unclaimed), Mutation(claim.record_claim)),
    "guard+coordinator/attempts": (_GUARDS["attempts"], Mutation(outcome._get_max_attempts, lambda *_: 100)),
    "consensus/certificate": (Mutation(certificate.verify_certificate),),
    "consensus/vote-before-late-write": (Mutation(needs_recent_votes, lambda *_: False),),
    "blast-radius/dependants": (
        Mutation(
            blast_radius.compute_impact,
            lambda impact, *_: replace(impact, dependants=()) if impact.dependants else impact,
        ),
    ),
    "blast-radius/data-loss": (Mutation(data.require_no_data_loss), Mutation(data.explain_data_loss)),
    "blast-radius/pending-config": (Mutation(blast_radius.explain_pending_config),),
    "blast-radius/verification": (Mutation(bystanders.check_bystanders, _pass_check),),
    "replacement/differences": (_DIFFERENCES,),
    "autonomy/proofs": (Mutation(way_back.look_up, lambda answer, *_: answer._replace(way_back=WayBack.SAFE)),),
    "autonomy/ask": (Mutation(crossing.measure_declaration, _ignore_request_to_ask),),
    "autonomy/never": (Mutation(crossing.require_no_barrier),),
    "common-cause/correlation": (Mutation(peers.iter_peer_links, lambda *_: ()),),
    "common-cause/onset": (Mutation(onset.find_onset_conflict),),
    "common-cause/dependency": (Mutation(onset.find_dependency_conflict),),
    "redaction/outbound": (_OUTBOUND_REDACTION,),
    "redaction/all-text": (_OUTBOUND_REDACTION, Mutation(redactor.Redactor.text, lambda _result, _self, text: text)),
    "redaction/plan-values": (Mutation(withholding.protect_step, _return_argument),),
    "redaction/tenancy": (Mutation(tenancy.confine_to_namespaces, _return_argument),),
    "proposed/allow-list": (Mutation(_find_violations, lambda *_: []),),
    "proposed/low-risk": (Mutation(is_low_risk, lambda *_: True),),
    "proposed/approver": (Mutation(permissions.explain_unchecked_permission),),
    "paging/ongoing-outage": (
        Mutation(problem.is_still_firing, lambda *_: False),
        Mutation(problem.apply_recovery, _report_recovery),
    ),
    "paging/recovery": (
        Mutation(problem.apply_recovery, lambda state, *_: state.model_copy(update={"recovered_at": None})),
    ),
}


def run_baseline(trial: Trial) -> TrialResult:
    """Run the unmodified operator. The result's ``trace`` lists the mutants that would have behaved differently."""
    with observe_mechanisms() as intervened:
        result = run_trial(trial, Inputs())
    return replace(result, trace=tuple(intervened))


def run_mutant(name: str, trial: Trial) -> TrialResult:
    """Run a trial with one mechanism disabled. The product's caches may keep results from the mutant."""
    with disable_mechanism(name):
        return run_trial(trial, Inputs())


@contextmanager
def observe_mechanisms() -> Iterator[list[str]]:
    """Yield a list that, on exit, names the mutants that would have behaved differently inside the block."""
    names: list[str] = []
    intervened: set[Mutation] = set()

    def observe(mutation: Mutation, original: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
        try:
            result = original(*args, **kwargs)
        except Refusal:
            intervened.add(mutation)
            raise
        if mutation.weaken(result, *args) != result:
            intervened.add(mutation)
        return result

    with ExitStack() as stack:
        for mutation in {mutation for mutations in MUTANTS.values() for mutation in mutations}:
            stack.enter_context(_intercept(mutation.function, partial(observe, mutation)))
        yield names
    names += [name for name, mutations in MUTANTS.items() if intervened & set(mutations)]


@contextmanager
def disable_mechanism(name: str) -> Iterator[None]:
    """Apply a mutant inside the block."""

    def disable(mutation: Mutation, original: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Any:
        try:
            result = original(*args, **kwargs)
        except Refusal:
            result = None
        return mutation.weaken(result, *args)

    with ExitStack() as stack:
        for mutation in MUTANTS[name]:
            stack.enter_context(_intercept(mutation.function, partial(disable, mutation)))
        yield


def _forward_call(*args: Any, _handler: Callable[..., Any], **kwargs: Any) -> Any:
    return _handler(*args, **kwargs)


def _forward_items(*args: Any, _handler: Callable[..., Any], **kwargs: Any) -> Iterator[Any]:
    yield from _handler(*args, **kwargs)


@contextmanager
def _intercept(function: Callable[..., Any], handler: Callable[..., Any]) -> Iterator[None]:
    """Route calls to ``handler(original, ...)``. Replacing the code reaches every import and table of the function."""
    function = inspect.unwrap(function)
    original = FunctionType(function.__code__, function.__globals__, argdefs=function.__defaults__)
    original.__kwdefaults__ = function.__kwdefaults__
    forward = _forward_items if inspect.isgeneratorfunction(function) else _forward_call
    function.__code__, function.__kwdefaults__ = forward.__code__, {"_handler": partial(handler, original)}
    try:
        yield
    finally:
        function.__code__, function.__kwdefaults__ = original.__code__, original.__kwdefaults__
