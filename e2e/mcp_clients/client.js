// Fix a Deployment's image with the official TypeScript MCP client, and print the result as JSON.
// Usage: NODE_EXTRA_CA_CERTS=CA_FILE node client.js URL TOKEN_FILE NAMESPACE IMAGE
import { readFileSync } from "node:fs";
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StreamableHTTPClientTransport } from "@modelcontextprotocol/sdk/client/streamableHttp.js";

const [url, tokenFile, namespace, image] = process.argv.slice(2);
const headers = { Authorization: `Bearer ${readFileSync(tokenFile, "utf8").trim()}` };
const client = new Client({ name: "e2e", version: "1" });
await client.connect(new StreamableHTTPClientTransport(new URL(url), { requestInit: { headers } }));
await client.listTools(); // The client then validates results against their schemas.

let progress = 0;

// The client's default timeout of 60 s applies.
async function call(name, rest = {}) {
  const options = { onprogress: () => progress++ };
  const result = await client.callTool({ name, arguments: { namespace, ...rest } }, undefined, options);
  if (result.isError) throw new Error(`${name}: ${result.content[0].text}`);
  return result.structuredContent;
}

const incident = (await call("list_incidents")).items[0].name;
await call("show_incident", { name: incident, brief: true });
await call("diagnose");
await call("list_recent_changes");
const patch = { spec: { template: { spec: { containers: [{ name: "web", image }] } } } };
const request = { steps: [{ target: "deployment/web", patch }], incident };
await call("preview_fix", request);
let result = await call("propose_fix", { ...request, reason: "The new image does not exist." });
while (!result.finished) result = await call("wait_for_fix", { name: result.name, seconds: 600 });
console.log(JSON.stringify({ verdict: result.verdict, progress }));
await client.close();
