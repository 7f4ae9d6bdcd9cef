"""The read-only tools that the investigation loop and the MCP server share."""

from incident_agents._investigation.tools import analysis, logs, metrics, objects, traces
from incident_agents._investigation.tools.support import manifests
from incident_agents._investigation.tools.tool import Tool

TOOLS = {
    tool.name: tool
    for tool in (
        Tool(analysis.list_symptoms),
        Tool(analysis.rank_suspects),
        Tool(objects.list_workloads),
        Tool(objects.get_objects),
        Tool(manifests.read_manifests),
        Tool(objects.list_events),
        Tool(logs.summarise_logs),
        Tool(logs.read_logs),
        Tool(metrics.list_metrics),
        Tool(metrics.query_metrics),
        Tool(traces.summarise_traces),
        Tool(analysis.list_recent_changes),
        Tool(analysis.list_dependencies),
        Tool(analysis.list_similar_incidents),
    )
}
