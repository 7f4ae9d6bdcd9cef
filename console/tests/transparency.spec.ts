import type { Page } from "@playwright/test";
import type { Schemas } from "../src/api/client";
import { findIncident } from "./demo";
import { expect, expectAccessible, test } from "./fixtures";

async function openTab(page: Page, name: string) {
  const tab = page.getByRole("navigation", { name: "Sections" }).getByRole("link", { name });
  await tab.click();
  await expect(tab).toHaveAttribute("aria-current", "page");
}

async function editRecording(page: Page, edit: (recording: Schemas["Recording"]) => void) {
  await page.route("**/api/v1/recordings/*", async (route) => {
    const json = await (await route.fetch()).json();
    edit(json);
    await route.fulfill({ json });
  });
}

test("plays back a finished Incident by keyboard and verifies its votes, without a WebSocket", async ({ page }) => {
  const sockets: string[] = [];
  page.on("websocket", (socket) => sockets.push(socket.url()));
  const { name } = await findIncident(page.request, { outcome: "Remediated" });
  await page.goto("/transparency");
  const search = page.getByRole("searchbox");
  await search.fill("no-such-incident");
  await search.press("Enter");
  await expect(page.getByText("No Incident matches")).toBeVisible();
  await search.fill(name);
  await search.press("Enter");
  await expectAccessible(page);
  await page.getByRole("listitem").filter({ hasText: name }).getByRole("link").first().click();

  const agents = page.getByRole("list", { name: "Agents" });
  const position = page.getByRole("slider", { name: "Step" });
  await page.locator("[aria-current=step]").press("Home");
  await expect(agents).not.toContainText("Approved");
  await page.keyboard.press("ArrowDown");
  await expect(position).toHaveValue("1");
  await page
    .getByRole("button", { name: /^Approve / })
    .nth(1)
    .press("Enter");
  await expect(agents.getByText("Approved")).toHaveCount(2);
  await expect(page.getByText("2 of 4 approvals")).toBeVisible();
  await position.press("End");
  await position.press("ArrowLeft");
  await page.getByLabel("Playback speed").selectOption("4");
  await page.getByRole("button", { name: "Play", exact: true }).press("Enter");
  await expect(page.getByRole("button", { name: "Next step" })).toBeDisabled();
  await expectAccessible(page);

  await openTab(page, "Certificate");
  await expect(page.getByText(/^([4-6]) of \1 votes verified/)).toBeVisible();
  await expect(page.getByText("Verified", { exact: true })).toBeVisible();
  expect(sockets).toEqual([]);
});

test("the four recordings verify, and explain a quarantine and a rejected plan", async ({ page }) => {
  await page.goto("/transparency");
  const links = page.getByRole("region", { name: "Recordings" }).getByRole("link");
  await expect(links).toHaveCount(4);
  for (const link of await links.all()) {
    await link.click();
    await openTab(page, "Certificate");
    await expect(page.getByText(/^([4-6]) of \1 votes verified/)).toBeVisible();
    await page.getByRole("link", { name: "All Incidents" }).click();
  }
  await page.goto("/transparency/lying-agent?tab=agents");
  await expect(page.getByRole("region", { name: "Prediction" })).toContainText(/Quarantined.*prediction:/);
  await expectAccessible(page);
  await page.goto("/transparency/database-cascade?tab=decision");
  await expect(page.getByRole("region", { name: "Decision tree" })).toContainText("Not chosen");
  await expectAccessible(page);
});

test("the browser does not accept altered votes, although the server reports them as verified", async ({ page }) => {
  await editRecording(page, ({ votes: audit, incident }) => {
    const original = structuredClone(audit.envelopes);
    for (const vote of audit.envelopes) {
      const envelope = JSON.parse(vote.envelope ?? "");
      if (vote.agent === "detection")
        vote.envelope = JSON.stringify({ ...envelope, payload: btoa(`${atob(envelope.payload)} `) });
      if (vote.agent === "diagnosis") vote.envelope = "{";
      if (vote.agent === "resolution") vote.envelope = null;
      if (vote.agent === "verification")
        vote.envelope = original.find(({ agent }) => agent === "detection")?.envelope ?? null;
    }
    incident.summary.uid = "another-incident";
  });
  await page.goto("/transparency/bad-release?tab=certificate");
  const checks = page.getByRole("region", { name: "Signatures" });
  await expect(checks).toContainText(/0 of \d votes verified/);
  for (const hasText of [
    /^Detection.*does not match.*Failed/,
    /^Diagnosis.*malformed.*Failed/,
    /^Resolution.*withheld.*Not checked/,
    /^Verification.*no key.*Not checked/,
    /^Communication.*different Incident.*Failed/,
  ])
    await expect(checks.getByRole("listitem").filter({ hasText })).toBeVisible();
  await expectAccessible(page);
});

test("attributes a model's sentence, shows its cost and renders it as text", async ({ page }) => {
  // The demo calls no language model.
  const text = "<b>The release failed</b>";
  await editRecording(page, ({ reasoning }) => {
    reasoning.sources.push({ origin: "model", author: "example-model", text, evidence: [] });
    reasoning.modelCostUsd = "0.0042";
    reasoning.modelCalls.push({
      model: "example-model",
      prompt: "explain",
      result: "Answered",
      costUsd: "0.0042",
      inputTokens: 1200,
      outputTokens: 80,
      milliseconds: null,
      notes: [],
    });
  });
  await page.goto("/transparency/bad-release?tab=sources");
  await expect(page.getByRole("listitem").filter({ hasText: text })).toHaveText(/^Model.*example-model$/);
  await expect(page.getByRole("row", { name: "example-model explain Answered 1,200 80 – 0.0042" })).toBeVisible();
  await expectAccessible(page);
});
