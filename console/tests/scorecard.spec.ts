import { expect, expectAccessible, test } from "./fixtures";

test("a month in Observe supports Auto only for the action with enough evidence", async ({ page }) => {
  await page.goto("/scorecard?namespace=booking");
  await expect(page.getByRole("group", { name: "Rollback rollout" })).toContainText(/25 of 26.*81–100%.*Supports Auto/);
  await expect(page.getByRole("group", { name: "Set resources" })).toContainText(/4 of 4.*Not enough evidence/);
  await expect(page.getByRole("group", { name: "Outages" })).toContainText(/32 outages.*28 more would have.*4 would/);
  await expect(page.getByText("Deployment/fares changed by Helm")).toBeVisible();
  await page.getByText("Policy change that enables Auto").click();
  await expect(page.locator("pre")).toContainText(/mode: Auto.*actions:\s+- RollbackRollout\s+\w/s);
  const download = page.waitForEvent("download");
  await page.getByRole("link", { name: "Download" }).click();
  expect((await download).suggestedFilename()).toBe("booking-policy.yaml");
  await expectAccessible(page);
  await page.getByLabel("Period").selectOption("30");
  await expect(page.getByText("No results in this period")).toBeVisible();
});

test("a wrong diagnosis offers a rule and a bundle, and reaches the scorecard", async ({ page }) => {
  const { items } = await (await page.request.get("/api/v1/incidents?namespace=checkout-eu")).json();
  await page.goto(`/incidents/checkout-eu/${items[0].name}`);
  const card = page.getByRole("region", { name: "Feedback" });
  await card.getByRole("button", { name: "Wrong" }).click();
  await card.getByLabel("Real cause").fill("the tax table is empty");
  await card.getByRole("button", { name: "Save cause" }).click();
  await expect(card).toContainText("meaning: the tax table is empty");
  await expect(card).toContainText("kubectl incident bundle");
  await expect.poll(async () => (await page.request.get("/api/v1/scorecard")).text()).toContain("the tax table");

  await page.getByRole("link", { name: "Scorecard" }).click();
  await page.getByRole("listitem").filter({ hasText: "the tax table is empty" }).getByRole("link").click();
  await card.getByRole("button", { name: "Right" }).click();
  await expect(card.getByText("Draft DiagnosisRule")).toBeHidden();
});
