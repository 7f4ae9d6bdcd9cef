import type { Page } from "@playwright/test";
import type { Schemas } from "../src/api/client";
import { decide, findIncident, getDecisionButton, post } from "./demo";
import { expect, expectAccessible, test } from "./fixtures";

const getRegion = (page: Page, name: string) => page.getByRole("region", { name, exact: true });
const getRows = (page: Page) => page.getByRole("table", { name: "Incidents" }).locator("tbody tr");
const getPlot = (page: Page, name: string) => page.getByRole("figure", { name }).getByRole("img");

async function openIncident(page: Page, filters: Record<string, string>) {
  const { namespace, name } = await findIncident(page.request, filters);
  await page.goto(`/incidents/${namespace}/${name}`);
}

test("a user without access sees their groups and no all-clear", async ({ page }) => {
  // The demo has one identity. tests/unit/reporting/views/test_attention.py covers the server's response.
  const me = await (await page.request.get("/api/v1/me")).json();
  const counts = { total: 0, open: 0, attention: 0, awaitingApproval: 0, namespaces: {}, severities: {}, phases: {} };
  const health = { headline: "You cannot see any Incidents", tone: "plain", scope: "none", counts };
  await page.route("**/api/v1/me", (route) => route.fulfill({ json: { ...me, groups: ["interns"] } }));
  await page.route("**/api/v1/health", (route) => route.fulfill({ json: health }));
  await page.goto("/ops");
  const banner = getRegion(page, "Needs attention");
  await expect(banner).toContainText(/not an all-clear.*incident-viewer.*interns/);
  await expect(banner).toHaveAttribute("data-tone", "warn");
  await expect(banner).not.toContainText("0 open");
});

test("Incidents come before recordings, and 3D has no navigation entry", async ({ page }) => {
  await page.goto("/transparency");
  await expect(page.getByRole("heading", { level: 2 })).toHaveText(["Incidents", "Recordings"]);
  await expect(page.getByRole("navigation", { name: "Main" })).not.toContainText("3D");
});

test("a fix that needs follow-up is not green in playback", async ({ page }) => {
  await page.goto("/transparency");
  await expect(page.getByText("Needs follow-up").first()).toHaveAttribute("data-tone", "warn");
});

test("a resolved Incident leads with its fix and links to the alert's query and runbook", async ({ page }) => {
  await openIncident(page, { namespace: "billing-eu" });
  await expect(getRegion(page, "Verdict").getByRole("heading")).toHaveText(
    /^Volume full, affecting Deployment\/ledger \(confirmed\): the operator expanded .*ledger-data.*15Gi\); recovery is verified\.$/,
  );
  await expect(getRegion(page, "Timeline")).toContainText("recovery is verified");
  await expect(page.getByRole("main")).not.toContainText("WorkloadHealthy");
  await expect(page.getByRole("group", { name: "Decisions" }).getByRole("button")).toHaveText(["Note"]);
  await expect(page.getByRole("link", { name: "Alert query" })).toHaveAttribute("href", /g0\.expr=/);
  await expect(page.getByRole("link", { name: "Alert runbook" })).toHaveAttribute("href", /HighErrorRate$/);
});

test("plots show the cause and its limit across the fix", async ({ page }) => {
  await openIncident(page, { namespace: "billing-eu" });
  await expect(getPlot(page, "Volume usage")).toHaveAccessibleName(/limit: first 10\sGiB.*last 15\sGiB/);
  await expect(getPlot(page, "Request error ratio")).toHaveAccessibleName(/peak 100%, last 0%/);
  await openIncident(page, { namespace: "catalogue-eu" });
  await expect(getPlot(page, "Desired replicas")).toHaveAccessibleName(/limit: first 3.*last 9/);
  await openIncident(page, { namespace: "search-eu" });
  await expect(getPlot(page, "Request rate")).toBeVisible();
  await openIncident(page, { outcome: "Prevented" });
  await expect(getPlot(page, "Volume usage")).toHaveAccessibleName(/limit: first 10\sGiB/);
});

test("a traffic block is one manifest, and its undo names the NetworkPolicy and warns", async ({ page }) => {
  await openIncident(page, { namespace: "search-eu" });
  await expect(getRegion(page, "Plan").locator(".diff")).toHaveCount(1);
  await expect(getRegion(page, "Verdict")).toContainText(/lift the block/i);
  await getDecisionButton(page, "Undo").click();
  await expect(page.getByRole("dialog").locator(".diff")).toHaveText(/^NetworkPolicy\/search-eu\/\S+ .*deleted$/);
  await expect(page.getByRole("dialog")).toContainText(/reintroduces the original fault.*floods/);
});

test.describe("after a cascade", () => {
  test.describe.configure({ mode: "serial" });

  test("the outage is nested, counted once and credited to the restart", async ({ page }) => {
    await page.goto("/docs");
    await post(page, "demo/clock", { speed: 120 });
    await post(page, "demo/scenarios/database-cascade");
    await findIncident(page.request, { namespace: "shop", phase: "Escalated" });
    await page.goto("/ops?namespace=shop");
    await expect(getRows(page)).toHaveText([/orders.*Restarted Deployment\/reports/, /storefront.*Effect of .*orders/]);
    await page.getByRole("searchbox").fill("reports");
    await expect(getRows(page)).toHaveText([/orders/]);
    await getRows(page).getByRole("link").click();
    await expect(getRegion(page, "Timeline")).toContainText("contained but not fixed");
    await expect(page.getByText("find where a connection is not closed")).toHaveCount(1);
    await expect(page.getByRole("figure", { name: "Path from the alert" }).getByRole("listitem")).toHaveText([
      /Alert:.*orders.*Degraded.*calls/,
      /postgres.*is called by/,
      /Suspect:.*reports/,
    ]);
    await expectAccessible(page);
    await expect(getPlot(page, "Request error ratio")).toBeVisible();
    await expect(page.getByRole("figure", { name: "sum by" })).toHaveCount(0);
    const cost =
      (await getRegion(page, "Estimated impact")
        .getByText(/^[\d,.]+ USD$/)
        .textContent()) ?? "";
    await page.getByRole("link", { name: "Deployment/storefront" }).click();
    await expect(getRegion(page, "Verdict")).toContainText(/recovered .* Incident shop\/orders/);
    await expect(getRegion(page, "Timeline").getByText("Alert received")).toHaveCount(1);
    await page.goto("/executive?namespace=shop");
    await expect(page.getByRole("heading", { name: /^0 of 1 incidents/ })).toBeVisible();
    await expect(page.getByRole("group", { name: "Key figures" })).toContainText(
      `cost${Math.round(parseFloat(cost.replace(",", ""))).toLocaleString("en")} USD`,
    );
  });

  test("the Executive page measures from onset and states each total once", async ({ page }) => {
    const { totals, learning }: Schemas["StatisticsView"] = await (await page.request.get("/api/v1/statistics")).json();
    expect(totals.medianOutageSeconds).toBeGreaterThan(totals.medianRecoverySeconds ?? Infinity);
    expect(learning.agents.find(({ name }) => name === "prediction")?.wrong).toBe(1);
    await page.goto("/executive");
    await expect(getRegion(page, "Reasons for manual action")).toContainText("Cause remains");
    await expect(page.getByText(`${Math.round(totals.costs[0]?.value ?? 0).toLocaleString("en")} USD`)).toHaveCount(1);
    await expect(page.getByRole("heading", { name: /trend|outcomes|approved/i })).toHaveText(["Trend"]);
  });

  test("the mitigation needs attention until it is closed, and notes reach the report", async ({ page }) => {
    await page.goto("/ops");
    await getRegion(page, "Needs attention")
      .getByRole("link", { name: /orders/ })
      .click();
    await expect(getRegion(page, "Alerts")).not.toContainText("Firing");
    await getDecisionButton(page, "Note").click();
    await page.getByRole("textbox", { name: "Note" }).fill("<b>pool</b> fixed in 2.13.5");
    await page.getByRole("button", { name: "Add note" }).click();
    await expect(getRegion(page, "Notes")).toContainText("<b>pool</b> fixed in 2.13.5visitor@example.com");
    await getDecisionButton(page, "Close").click();
    await page.getByRole("button", { name: "Close Incident" }).click();
    await expect(getRegion(page, "Verdict")).toContainText("visitor@example.com closed the Incident");
    const report = await page.request.get(`/api/v1${new URL(page.url()).pathname}/report`);
    expect(await report.text()).toContain("&lt;b&gt;pool&lt;/b&gt; fixed in 2.13.5");
    await page.getByRole("link", { name: "All Incidents" }).click();
    await expect(getRegion(page, "Needs attention")).toContainText("payments");
    await expect(getRegion(page, "Needs attention")).not.toContainText("orders");
  });
});

test("an ongoing outage shows its impact so far, and every total says that it is omitted", async ({ page }) => {
  await openIncident(page, { namespace: "payments" });
  await expect(getRegion(page, "Impact so far")).toContainText("USD");
  for (const path of ["/ops", "/executive", "/scorecard"]) {
    await page.goto(path);
    await expect(page.getByText(/^Not counted yet: .* ongoing/)).toBeVisible();
  }
});

test("a traffic block can be lifted", async ({ page }) => {
  await page.goto("/docs");
  await post(page, "demo/clock", { speed: 120 });
  await post(page, "demo/scenarios/ddos");
  await openIncident(page, { namespace: "search", phase: "AwaitingApproval" });
  await decide(page, "Approve");
  await openIncident(page, { namespace: "search", phase: "Resolved" });
  await decide(page, "Lift");
  await expect(getRegion(page, "Verdict")).toContainText(/visitor@example.com lifted that; recovery was verified/);
});

test("the first plan on the screen can be rejected, and then claimed", async ({ page }) => {
  await page.goto("/ops");
  await page.getByRole("link", { name: "Review plan" }).first().click();
  await decide(page, "Reject");
  await expect(getRegion(page, "Verdict")).toContainText(/was rejected.*needs a manual fix/);
  await decide(page, "Claim");
  await expect(getRegion(page, "Details")).toContainText("Claimed by visitor@example.com");
  await post(page, "demo/reset");
});
