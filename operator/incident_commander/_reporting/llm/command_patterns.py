"""Parts of the regular expressions that recognise a shell command in a sentence."""

NOT_A_SUBJECT = (
    r"(?!(?:is|was|are|has|had|and|or|in|does|did|cannot|could|can|fails|failed|exits|exited|returns|gets|got|account|"
    r"binary|chart|client|connection|container|daemon|image|key|package|process|region|registry|release|repository|"
    r"script|server|session)s?\b)"
)
"""Follows a tool's name, unless the tool is the subject of its sentence."""
TOOL_NAMES = (
    "kubectl|oc|helm|curl|wget|sudo|ssh|scp|bash|chmod|chown|rm|dd|mkfs|iptables|nsenter|aws|gcloud|terraform|argocd|"
    r"docker|podman|git|pip|npm|apt|apt-get|yum|eval|psql|pkill|killall|kubeadm|(?!sysctl|ioctl)[a-z]+(?:ctl|-cli)"
)
