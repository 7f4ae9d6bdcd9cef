"""The text of ``Plan.approval_reason``, and phrases that its reasons share. Decisions read ``Plan.autonomy``."""

import re

MUTABLE_IMAGE = "which has no digest"
DATA_ON_VOLUME = "the data on its volume"
MIN_HEALTHY_SETTING = "spec.limits.minHealthyPercent"
MAY_BE_DELIBERATE = "may be deliberate"
MAX_REASON_LENGTH = 1024


def format_approval_reason(*reasons: str | None) -> str | None:
    """Join the distinct reasons, or return None if there are none. Only one says that an edit may be deliberate."""
    first, doubt, rest = "; ".join(dict.fromkeys(filter(None, reasons))).partition(MAY_BE_DELIBERATE)
    return (first + doubt + rest.replace(f", which {MAY_BE_DELIBERATE}", ""))[:MAX_REASON_LENGTH] or None


def strip_setting_marker(text: str) -> str:
    """Remove the parenthesis with ``MIN_HEALTHY_SETTING``, which an approver does not need."""
    return re.sub(rf" \([^()]*{re.escape(MIN_HEALTHY_SETTING)}\)", "", text)
