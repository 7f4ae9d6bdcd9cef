"""The official MCP clients against the chart's MCP server."""
