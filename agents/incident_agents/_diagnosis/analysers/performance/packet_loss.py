"""Location of packet loss and delay from network metrics rather than request latency."""

from statistics import median

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import Movement
from incident_agents._diagnosis.topology.nodes import list_nodes
from incident_commander._facts.kube import fields

_MIN_RISE_FACTOR = 3.0
_MIN_RETRANSMIT_RATE, _MIN_NODE_LOSS_RATE = 2.0, 3.0
"""Retransmitted segments per second. Delay causes a few; loss causes a high, sustained rate."""
_MIN_DROP_RATE = 0.5
"""Dropped packets per second. Occasional drops are normal."""
_MIN_OUTLIER_FACTOR = 3.0
"""Required ratio of the worst location to the second worst, which may be affected indirectly."""
_MIN_RTT_INCREASE_MS = 5.0
"""Smaller increases in round-trip time are ignored."""
_MIN_RETRANSMIT_RATIO = 0.006
"""Fraction of segments retransmitted. Delay alone stays below this."""


def locate_network_fault(case: Case, metric_changes: list[Movement]) -> tuple[str, Movement] | None:
    """Return the node or workload whose network metric is an outlier, with that metric, or None."""
    retransmitting = [m for m in metric_changes if has_high_retransmissions(m)]
    # An absolute rate depends on traffic volume, so it needs other nodes to compare with, or an alert.
    comparable = len({m.subject for m in metric_changes if m.measure is Measure.RETRANSMISSIONS}) > 1
    by_rate = {m.subject: m for m in retransmitting if comparable or m.alerted}
    by_retransmissions = {m.subject: m for m in retransmitting if m.unit == "ratio"} or by_rate
    round_trips = [
        m
        for m in metric_changes
        if m.measure is Measure.ROUND_TRIP and m.rise_factor >= _MIN_RISE_FACTOR and m.increase >= _MIN_RTT_INCREASE_MS
    ]
    by_rtt: dict[str, Movement] = {}
    for m in sorted(round_trips, key=lambda m: m.after):
        by_rtt[m.subject] = m
    nodes_by_rtt = {ref: m for ref, m in by_rtt.items() if ref.startswith("Node/")}
    for candidates in (by_retransmissions, nodes_by_rtt, by_rtt):
        worst = sorted(candidates.items(), key=lambda pair: -pair[1].after)[:2]
        if worst and (len(worst) == 1 or worst[0][1].after >= _MIN_OUTLIER_FACTOR * worst[1][1].after):
            ref, measurement = worst[0]
            is_node = any(fields.name(n) == ref.removeprefix("Node/") for n in list_nodes(case))
            if is_node or case.by_ref.get(ref) is not None:
                return ref, measurement
    return None


def has_high_retransmissions(m: Movement) -> bool:
    """Return True if the metric shows a high, ongoing level of TCP retransmissions."""
    threshold = _MIN_RETRANSMIT_RATIO if m.unit == "ratio" else _MIN_RETRANSMIT_RATE
    latest = [value for _, value in m.points[-max(3, len(m.points) // 8) :]]
    ongoing = not latest or median(latest) >= threshold
    return (
        m.measure is Measure.RETRANSMISSIONS and m.after >= threshold and m.rise_factor >= _MIN_RISE_FACTOR and ongoing
    )


def is_loss(m: Movement) -> bool:
    """Return True if retransmissions are high enough to indicate packet loss rather than delay.

    Nodes have a higher threshold because their rate includes all their pods.
    """
    return has_high_retransmissions(m) and (
        m.unit == "ratio" or not m.subject.startswith("Node/") or m.after >= _MIN_NODE_LOSS_RATE
    )


def find_packet_loss(metric_changes: list[Movement]) -> dict[str, Movement]:
    """Return the worst metric of each node or workload with high retransmissions or dropped packets."""
    losses: dict[str, Movement] = {}
    for m in metric_changes:
        retransmitting = is_loss(m)
        min_increase = _MIN_DROP_RATE if m.name.endswith("_total") else 0.0
        dropped = m.measure is Measure.LOSS and (
            m.alerted or (m.rise_factor >= _MIN_RISE_FACTOR and m.increase >= min_increase)
        )
        if (retransmitting or dropped) and (m.subject not in losses or losses[m.subject].peak < m.peak):
            losses[m.subject] = m
    return losses
