"""``lend``: print the objects with which a team lends its deploy account."""

import re
from typing import Annotated

import typer
lazy import yaml

from incident_commander._cli.options import command, group
from incident_commander.api.names import ANNOTATION_DEPLOY_ACCOUNT, DNS_LABEL, OPERATOR_NAMESPACE
lazy from incident_commander.api import kinds
lazy from incident_commander.api.delegation import ACCOUNT_NAME, HELM_RUNNER

app = group()


@command(app, "incident-commander lend deployer -n shop | kubectl apply -f -", name="lend")
def print_grant(
    account: Annotated[str, typer.Argument(help="The ServiceAccount with which your pipeline runs Helm.")],
    namespace: Annotated[str, typer.Option("--namespace", "-n", help="Namespace of the account and its releases.")],
    operator_namespace: Annotated[str, typer.Option(help="Namespace of the operator.")] = OPERATOR_NAMESPACE,
) -> None:
    """Print the Role that lends a ServiceAccount for Helm rollbacks.

    Prints YAML for kubectl apply or git, and needs no cluster. Only the Helm runner may then act as the account.
    An annotation names the account to the operator; a comment gives its command.
    """
    for value, pattern in ((account, ACCOUNT_NAME), (namespace, DNS_LABEL), (operator_namespace, DNS_LABEL)):
        if not re.fullmatch(pattern, value):
            raise typer.BadParameter(f"expected the name of a ServiceAccount or namespace, not {value!r}")
    name = f"incident-commander-as-{account}"
    rule = {"apiGroups": [""], "resources": ["serviceaccounts"], "resourceNames": [account], "verbs": ["impersonate"]}
    objects = (
        kinds.ROLE.body(metadata={"name": name, "namespace": namespace}, rules=[rule]),
        kinds.ROLE_BINDING.body(
            metadata={"name": name, "namespace": namespace},
            roleRef={"apiGroup": kinds.ROLE.group, "kind": kinds.ROLE.kind, "name": name},
            subjects=[{"kind": kinds.SERVICE_ACCOUNT.kind, "name": HELM_RUNNER, "namespace": operator_namespace}],
        ),
    )
    advice = f"Also run: kubectl annotate namespace {namespace} {ANNOTATION_DEPLOY_ACCOUNT}={account}"
    typer.echo(f"# {advice}\n{yaml.safe_dump_all(objects, sort_keys=False)}", nl=False)
    typer.echo(advice, err=True)
