"""Classify pod sandbox and network setup failures from kubelet messages."""

from __future__ import annotations

import re

from incident_agents.diagnosis.symptoms.known_errors import match_product_error
from incident_agents.diagnosis.symptoms.platform_failures import Failure, match_failure_mode
from incident_commander.evidence.logs.gist import extract_message

_CHECK_CNI_POD = "Check the CNI pod on that node: kubectl get pods -A -o wide --field-selector spec.nodeName={node}"
_FAILURES = (
    Failure(
        "AddressesUsedUp",
        "node {node} has no free IP address for pods",
        "Run fewer pods on node {node}, or use a larger IP range (on AWS: more or larger subnets, or a smaller "
        "WARM_IP_TARGET).",
    ),
    Failure(
        "BridgeLeftOver",
        "the bridge {bridge} on node {node} still has the address of a former pod network",
        "Delete the bridge on node {node}, and the CNI plugin will recreate it: ip link delete {bridge}",
    ),
    Failure("NetworkAgentDown", "the CNI network plugin is not working on node {node}", _CHECK_CNI_POD),
    Failure(
        "NetworkAgentRefused",
        "the API server rejects the credentials of the CNI network plugin on node {node}",
        "Restart the CNI pod on node {node} so that it gets a new token.",
    ),
    Failure(
        "NetworkPluginMissing",
        "node {node} lacks the network plugin {plugin}",
        "Install {plugin} in /opt/cni/bin on node {node} from the CNI plugins package.",
    ),
    Failure(
        "NetworkNotAttached",
        "the additional network {network} cannot be attached on node {node}",
        "Compare NetworkAttachmentDefinition {network} with the interfaces of node {node}.",
    ),
    Failure(
        "RuntimeMissing",
        "node {node} has no runtime {handler}, which the RuntimeClass requires",
        "Schedule these pods on nodes that have {handler} (scheduling.nodeSelector of the RuntimeClass), or install "
        "it.",
    ),
    Failure(
        "SandboxImageMissing",
        "node {node} cannot pull the sandbox (pause) image",
        "Check that node {node} can reach the registry of the pause image, or configure another sandbox image.",
    ),
    Failure(
        "SandboxNameTaken",
        "the runtime on node {node} has not finished an earlier attempt to create the sandbox",
        "Wait a few minutes; if the error persists, restart the container runtime on node {node}.",
    ),
)


def classify_sandbox_failure(message: str, node: str) -> Failure | None:
    """Classify a sandbox error message and return its description and advice for the node, or None if unknown."""
    match, signature = match_failure_mode(message, _FAILURES), match_product_error(message)
    if match is None:
        return (
            Failure("", f"node {node or '?'} reports: {extract_message(message)}", signature.advice["remedy"])
            if signature is not None
            else None
        )
    failure, captures = match
    values = {"node": node, **captures}
    summary, remedy = (text.format_map(values) for text in (failure.description, failure.remedy))
    if not node:  # a pasted Event may not name the node
        summary, remedy = (
            re.sub(r"node (?=[ ,.]|$)", "its node", text).removesuffix(" --field-selector spec.nodeName=")
            for text in (summary, remedy)
        )
    if signature is not None:
        summary, remedy = f"{summary}{signature.meaning}", signature.advice["remedy"]
    return Failure(failure.reason, summary, remedy)
