import type { WebSocketRoute } from "@playwright/test";
import { post } from "./demo";
import { expect, test } from "./fixtures";

test("search works from the keyboard and survives a reload", async ({ page }) => {
  const rows = page.getByRole("table", { name: "Incidents" }).getByRole("link");
  await page.goto("/ops");
  await rows.first().press("ArrowDown");
  await expect(rows.nth(1)).toBeFocused();
  await page.keyboard.press("Control+k");
  await page.keyboard.type("ledger");
  await expect(rows).toHaveText([/ledger/]);
  await page.reload();
  await expect(rows).toHaveText([/ledger/]);
  await page.getByRole("searchbox").fill("no such workload");
  await expect(page.getByText("No Incidents match")).toBeVisible();
  await page.getByRole("button", { name: "Clear filters" }).click();
  await expect(rows.nth(1)).toBeVisible();
});

test("a lost stream is reported and resumes, and rows do not move under the focus", async ({ page }) => {
  const sockets: WebSocketRoute[] = [];
  let isReachable = true;
  await page.routeWebSocket(/\/api\/v1\/ws/, (socket) => {
    if (!isReachable) return socket.close();
    sockets.push(socket);
    socket.connectToServer();
  });
  const connection = page.getByRole("status", { name: "Connection" });
  const rows = page.getByRole("table", { name: "Incidents" }).getByRole("link");
  await page.goto("/ops");
  await expect(connection).toHaveText("Live");
  await rows.first().focus();

  isReachable = false;
  await sockets[0]?.close();
  await expect(page.getByRole("alert")).toContainText("out of date");
  await post(page, "incidents/trigger", { kind: "Deployment", namespace: "checkout", name: "checkout-api" });
  isReachable = true;

  await expect(connection).toHaveText("Live");
  await expect(page.getByRole("alert")).toBeHidden();
  expect(sockets[1]?.url()).toContain("cursor=");
  await expect(rows.last()).toHaveAttribute("href", /\/checkout\//);
  await page.getByRole("searchbox").focus();
  await expect(rows.first()).toHaveAttribute("href", /\/checkout\//);
  await post(page, "demo/reset");
});

test("a failed panel can be retried, and an ended session hides all data", async ({ page }) => {
  const agents = page.getByRole("region", { name: "Agents" });
  await page.route("**/api/v1/agents", (route) => route.fulfill({ status: 502, body: "Bad Gateway" }));
  await page.goto("/ops");
  await expect(agents.getByRole("alert")).toContainText("HTTP 502");
  await page.unrouteAll();
  await agents.getByRole("button", { name: "Retry" }).click();
  await expect(agents.getByRole("listitem")).toHaveCount(6);

  await page.route("**/api/v1/{me,incidents*}", (route) => route.fulfill({ status: 401, json: { detail: "Expired" } }));
  await page.getByRole("searchbox").fill("ledger");
  await expect(page.getByRole("heading", { name: "Log in" })).toBeVisible();
  await expect(agents).toBeHidden();
});

test("ongoing outages precede newer Incidents that have recovered", async ({ page }) => {
  await page.route("**/api/v1/incidents?*state=attention*", async (route) => {
    const list = (await (await route.fetch()).json()) as { items: object[] };
    const items = [
      { target: "recovered", severity: "Critical", isOngoing: false },
      { target: "degraded", severity: "Warning", isOngoing: true },
      { target: "offline", severity: "Critical", isOngoing: true },
    ].map((fields) => ({ ...list.items[0], ...fields, uid: fields.target, name: fields.target, approveBy: null }));
    await route.fulfill({ json: { ...list, items } });
  });
  await page.goto("/ops");
  const titles = page.getByRole("region", { name: "Needs attention" }).getByText(/^(recovered|degraded|offline)$/);
  await expect(titles).toHaveText(["offline", "degraded", "recovered"]);
});
