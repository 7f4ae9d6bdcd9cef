"""The console's REST API and static pages. Only the console and the MCP server import this package."""
