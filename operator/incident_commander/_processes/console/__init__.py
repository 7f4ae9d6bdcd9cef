"""The console process: its REST API, login, event stream and MCP server."""
