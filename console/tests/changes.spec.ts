import { expect, expectAccessible, test } from "./fixtures";

test("an Incident and its namespace show a release with the same revert command", async ({ page, context }) => {
  await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  const { items } = await (await page.request.get("/api/v1/incidents?namespace=pricing")).json();
  await page.goto(`/incidents/pricing/${items[0].name}`);
  const card = page.getByRole("region", { name: "Recent changes" });
  await card.getByRole("button", { name: "Copy the revert command" }).first().click();
  await expect(card.getByRole("button", { name: "Copied" })).toBeVisible();
  const command = await page.evaluate(() => navigator.clipboard.readText());
  expect(command).toMatch(/^kubectl incident revert [0-9a-f]{12} -n pricing$/);

  await card.getByRole("link", { name: "All changes" }).click();
  await expect(page.getByRole("region", { name: "Namespace pricing" })).toContainText(command);
  await expectAccessible(page);
  await page.getByRole("combobox", { name: "Namespace" }).fill("unused");
  await page.getByRole("button", { name: "Show" }).click();
  await expect(page.getByRole("region", { name: "Namespace unused" })).not.toContainText("pricing");
});
