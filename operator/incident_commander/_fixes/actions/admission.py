"""Distinguishes admission control that denies a client from admission control that denies a change."""

import re
from contextlib import suppress
from dataclasses import replace

from incident_commander._core.ports import Cluster, Object
from incident_commander._fixes.actions.send import send
from incident_commander._fixes.actions.write import Write, build_apply_request
from incident_commander.api.names import GROUP
from incident_commander.api.plan import Step, Verb
from incident_commander.errors import Forbidden, Invalid, Refusal

_DENIAL = re.compile(r"""(?:ValidatingAdmissionPolicy|admission webhook) ['"]([^'"]+)['"].* denied (?:the )?request""")


async def explain_denied_client(cluster: Cluster, step: Step, current: Object, field_manager: str) -> str:
    """Return the denial if admission control rejects an empty patch and the step's patch alike, in dry runs.

    Such a denial does not depend on the change, so a GitOps controller may still apply it. The operator's own
    policies are never treated that way. Raises ``ClusterError``.
    """

    async def read_denial(request: Write) -> str:
        try:
            await send(cluster, request, dry_run=True, field_manager=field_manager)
        except (Invalid, Forbidden) as error:
            if (match := _DENIAL.search(str(error))) and not match[1].endswith(GROUP):
                return str(error)
        return ""

    if step.verb is Verb.PATCH:
        with suppress(Refusal):  # The object has changed, which other checks report.
            patch = build_apply_request(step, current)
            if (denial := await read_denial(replace(patch, body=[]))) and denial == await read_denial(patch):
                return denial
    return ""
