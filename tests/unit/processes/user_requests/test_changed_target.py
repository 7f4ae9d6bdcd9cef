"""The refusal of a plan whose target has changed."""

import pytest

from incident_commander._facts.redaction.outbound import redact
from incident_commander._processes.user_requests.errors import StaleRequest
from incident_commander._processes.user_requests.preflight import check_targets
from incident_commander.api.plan import FieldValue
from tests.unit.cli.stage import PLAN, Stage


async def test_the_refusal_names_the_field_without_its_value() -> None:
    field = FieldValue(path="/spec/template/spec/containers/0/env/0/value", value='"hunter2secret"')
    plan = PLAN.model_copy(update={"steps": [PLAN.steps[0].model_copy(update={"pre_image": [field]})]})
    with pytest.raises(StaleRequest, match=field.path) as refusal:
        await check_targets(Stage.of().cluster, plan)
    assert "hunter2secret" not in redact(str(refusal.value))
