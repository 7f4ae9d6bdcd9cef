"""`make test-terraform`: apply the module, render the chart with its output, and run the adapters as configured."""

import json
from collections.abc import Iterator
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

import boto3
import pytest
import yaml

from charts.helm import template
from incident_commander._adapters import aws
from incident_commander._core.ports import AuditEvent
from incident_commander._processes.runtime.destinations import parse_destinations
from incident_commander._processes.runtime.event_sinks import parse_sinks
from incident_commander._processes.runtime.language_models import parse_model_config
from tests.functional.terraform.account import ACCOUNT, REGION, REPLICA_REGION, Account, serve_account
from tests.functional.terraform.tofu import Module, TofuError
from tests.unit.adapters.destinations.conftest import nothing_leaves_this_machine
from tests.unit.adapters.destinations.test_destinations import KEY, NOTICE
from tests.unit.adapters.llm.products import Bedrock
from tests.unit.adapters.llm.test_guardrails import USAGE
from tests.unit.adapters.llm.test_models import QUESTION

__all__ = ["nothing_leaves_this_machine"]
EVERYTHING = {
    **{part: {} for part in ("s3", "kinesis", "sns", "kms", "guardrail", "alarms")},
    "dynamodb": {"replicate": False},  # moto has no global tables
    "replica_region": REPLICA_REGION,
    "bedrock_models": {"profile": "eu.amazon.nova-lite-v1:0", "direct": "amazon.nova-micro-v1:0"},
    "prometheus": {"workspace_id": "ws-0a1b", "alertmanager": True},
    "pod_identity": {"cluster_name": "production"},
    "dashboard": True,
}
Outputs = dict[str, Any]


class GuardedBedrock(Bedrock):
    def carry_out(self, operation: str, asked: dict[str, Any]) -> dict[str, Any]:
        if operation == "ApplyGuardrail":
            return {"usage": USAGE, "action": "NONE", "outputs": [], "assessments": []}
        return super().carry_out(operation, asked)


@pytest.fixture(scope="module")
def account() -> Iterator[Account]:
    with serve_account() as server:
        yield server


@pytest.fixture(scope="module")
def module(account: Account, tmp_path_factory: pytest.TempPathFactory) -> Module:
    return Module(tmp_path_factory.mktemp("module"), account.url)


@pytest.fixture(scope="module")
def outputs(module: Module) -> Outputs:
    return module.apply("everything", **EVERYTHING)


def connect(account: Account, service: str, region: str = REGION) -> Any:
    return boto3.Session("dummy", "dummy").client(service, region, endpoint_url=account.url)


def render_chart(outputs: Outputs, folder: Path, kind: str) -> dict[str, Any]:
    (folder / "values.yaml").write_text(outputs["helm_values"])
    enabled = "console.enabled=true"
    text = template("--set", enabled, values=[folder / "values.yaml"])
    return {item["metadata"]["name"]: item for item in yaml.safe_load_all(text) if item and item["kind"] == kind}


def list_required_permissions(service: str, operation: str, arguments: dict[str, Any]) -> set[tuple[str, str]]:
    """Return the IAM actions and resources that authorise an API call."""
    renamed = {"head_object": "GetObject", "list_objects_v2": "ListBucket", "converse": "InvokeModel"}
    action = f"{service.removesuffix('-runtime')}:{renamed.get(operation, operation.title().replace('_', ''))}"
    if service == "s3":
        arn = f"arn:aws:s3:::{arguments['Bucket']}/{arguments.get('Key', '')}".rstrip("/")
        return {(action, arn)} | ({("s3:PutObjectRetention", arn)} if "ObjectLockMode" in arguments else set())
    if (model := arguments.get("modelId", "")).startswith("eu."):
        return {
            (action, f"arn:aws:bedrock:{REGION}:{ACCOUNT}:inference-profile/{model}"),
            (action, f"arn:aws:bedrock:eu-north-1::foundation-model/{model.removeprefix('eu.')}"),
        }
    if model:
        return {(action, f"arn:aws:bedrock:{REGION}::foundation-model/{model}")}
    [name] = arguments.keys() & {"TableName", "StreamARN", "TopicArn", "guardrailIdentifier"}
    return {(action, arguments[name])}


async def run_adapters(config_maps: dict[str, Any]) -> None:
    sinks = parse_sinks(config_maps["audit-sinks"]["data"]["sinks.yaml"])
    for name in ("dynamodb", "kinesis", "s3"):
        sink = sinks[name].make()
        assert await sink.append(AuditEvent("uid", 1, "first", "{}")) == "first"
        if name != "kinesis":
            assert await sink.append(AuditEvent("uid", 1, "second", "[]")) == "first"
            assert [event.text async for event in sink.read()] == ["{}"]
    destinations = parse_destinations(config_maps["notification-destinations"]["data"]["destinations.yaml"])
    await destinations["sns"].make().send(NOTICE, KEY)
    config = parse_model_config(config_maps["language-models"]["data"]["language-models.yaml"])
    assert await config.guardrail.objection("The pod restarted.", answer=False) == ""
    for model in config.models.values():
        await model.ask(QUESTION)


def test_module_is_valid_and_formatted(module: Module) -> None:
    module.run("fmt", "-check")
    assert json.loads(module.run("validate", "-json"))["diagnostics"] == []


async def test_adapters_work_and_need_exactly_the_granted_permissions(
    account: Account, outputs: Outputs, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    required: set[tuple[str, str]] = set()
    request, bedrock = aws.request, GuardedBedrock()

    async def record(options: Any, service: str, region: str, operation: str, arguments: Any, **more: Any) -> Any:
        required.update(list_required_permissions(service, operation, arguments))
        assert operation != "put_object" or arguments["IfNoneMatch"] == "*", "the bucket policy denies overwrites"
        url = bedrock.url if service == bedrock.service else account.url
        return await request(
            {"credentialsFile": credentials, "url": url}, service, region, operation, arguments, **more
        )

    # moto applies a Deny regardless of its conditions.
    connect(account, "s3").delete_bucket_policy(Bucket=f"incident-commander-{ACCOUNT}-{REGION}")
    credentials = bedrock.options(tmp_path, bedrock.key)["credentialsFile"]
    monkeypatch.setattr(aws, "request", record)
    async with bedrock.serving():
        await run_adapters(render_chart(outputs, tmp_path, "ConfigMap"))

    policy = connect(account, "iam").get_role_policy(
        RoleName="incident-commander-coordinator", PolicyName="coordinator"
    )
    granted = {
        (action, rule["Resource"]) for rule in policy["PolicyDocument"]["Statement"] for action in rule["Action"]
    }
    used = {call: grant for call in required for grant in granted if all(map(fnmatchcase, call, grant, strict=False))}
    assert required == used.keys()
    # AWS calls KMS on the role's behalf, and Prometheus requests do not use an SDK client.
    assert {action for action, _ in granted - set(used.values())} == {
        *("kms:Decrypt", "kms:GenerateDataKey"),
        *("aps:GetLabels", "aps:ListAlertManagerAlerts", "aps:ListAlertManagerSilences", "aps:QueryMetrics"),
    }
    assert all(resource.startswith("arn:") for _, resource in granted)


def test_only_prometheus_clients_get_a_role(account: Account, outputs: Outputs, tmp_path: Path) -> None:
    pods = [item["spec"]["template"]["spec"] for item in render_chart(outputs, tmp_path, "Deployment").values()]
    roles = outputs["role_arns"]
    expected = {pod["serviceAccountName"]: roles["metrics"] for pod in pods if "SIGV4_REGION" in str(pod)}
    actual = {name: association["roleArn"] for name, association in account.associations.items()}
    assert actual == expected | {"coordinator": roles["coordinator"], "detector": roles["detector"]}
    [statement] = json.loads(outputs["policies"]["detector"])["Statement"]
    assert statement["Action"] == ["aps:ListAlertManagerSilences"]
    [statement] = json.loads(outputs["policies"]["metrics"])["Statement"]
    assert statement["Action"] == ["aps:GetLabels", "aps:QueryMetrics"]


def test_buckets_are_locked_encrypted_and_replicated(account: Account, outputs: Outputs) -> None:
    primary = yaml.safe_load(outputs["helm_values"])["audit"]["sinks"]["s3"]["bucket"]
    replica = parse_sinks(outputs["replica_sinks"])["s3"].options["bucket"]
    for bucket, region in ((replica, REPLICA_REGION), (primary, REGION)):
        s3 = connect(account, "s3", region)
        lock = s3.get_object_lock_configuration(Bucket=bucket)["ObjectLockConfiguration"]
        assert lock["Rule"]["DefaultRetention"].items() >= {("Mode", "GOVERNANCE"), ("Days", 365)}
        assert f"arn:aws:kms:{region}:" in str(s3.get_bucket_encryption(Bucket=bucket))
    [rule] = s3.get_bucket_replication(Bucket=primary)["ReplicationConfiguration"]["Rules"]
    assert rule["Destination"]["Bucket"] == f"arn:aws:s3:::{replica}"


@pytest.mark.usefixtures("outputs")
def test_every_service_has_alarms_that_the_dashboard_shows(account: Account) -> None:
    cloudwatch = connect(account, "cloudwatch")
    alarms = {(alarm["Namespace"], alarm["MetricName"]) for alarm in cloudwatch.describe_alarms()["MetricAlarms"]}
    widgets = json.loads(cloudwatch.get_dashboard(DashboardName="incident-commander")["DashboardBody"])["widgets"]
    assert {namespace for namespace, _ in alarms} == {"AWS/Bedrock", "AWS/DynamoDB", "AWS/Kinesis", "AWS/S3", "AWS/SNS"}
    assert alarms < {tuple(metric[:2]) for widget in widgets for metric in widget["properties"]["metrics"]}


def test_irsa_roles_trust_the_annotated_service_accounts(account: Account, module: Module, tmp_path: Path) -> None:
    irsa = {"oidc_provider_arn": f"arn:aws:iam::{ACCOUNT}:oidc-provider/oidc.example/id/1"}
    outputs = module.apply("irsa", name="irsa", irsa=irsa, sns={"fifo": True}, prometheus=EVERYTHING["prometheus"])
    accounts = render_chart(outputs, tmp_path, "ServiceAccount")
    for role in ("coordinator", "detector", "metrics"):
        stored = connect(account, "iam").get_role(RoleName=f"irsa-{role}")["Role"]
        [statement] = stored["AssumeRolePolicyDocument"]["Statement"]
        assert set(statement["Condition"]["StringEquals"]["oidc.example/id/1:sub"]) == {
            f"system:serviceaccount:incident-commander:{name}"
            for name, item in accounts.items()
            if item["metadata"].get("annotations", {}).get("eks.amazonaws.com/role-arn") == stored["Arn"]
        }


def test_nothing_is_created_by_default(module: Module) -> None:
    assert module.plan() == {}


def test_replicas_are_planned_without_a_customer_managed_key(module: Module) -> None:
    resources = module.plan(dynamodb={}, s3={}, kinesis={}, replica_region=REPLICA_REGION)
    assert [replica["region_name"] for replica in resources["aws_dynamodb_table.audit[0]"]["replica"]] == [
        REPLICA_REGION
    ]
    assert not [address for address in resources if address.startswith(("aws_kms", "aws_cloudwatch", "aws_sns"))]


def test_invalid_variables_are_explained(module: Module) -> None:
    with pytest.raises(TofuError) as error:
        module.plan(name="A", dynamodb={}, replica_region=REGION, bedrock_models={"all": "*"})
    for message in ("name must be", "replica_region must differ", "bedrock_models must be"):
        assert message in str(error.value)
