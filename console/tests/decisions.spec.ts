import type { Schemas } from "../src/api/client";
import { decide, findIncident, getDecisionButton, post } from "./demo";
import { expect, expectAccessible, test } from "./fixtures";

test("a bad release is found, claimed, approved, verified and undone", async ({ page }) => {
  const verdict = page.getByRole("region", { name: "Verdict" });
  const details = page.getByRole("region", { name: "Details" });
  const dialog = page.getByRole("dialog");

  await test.step("find", async () => {
    await page.goto("/");
    await Promise.all([page.waitForResponse("**/demo/reset"), page.getByRole("button", { name: "Reset" }).click()]);
    await page.getByRole("button", { name: "Start scenario" }).click();
    await page.getByRole("button", { name: "Start Bad release" }).click();
    const review = page.getByRole("link", { name: /Review plan.*checkout-api/ });
    await expect(review).toBeVisible();
    await page.getByRole("button", { name: "Pause" }).click();
    await expectAccessible(page);
    await review.click();
    await expect(verdict.getByRole("timer")).toContainText("Expires in");
    await expect(page.getByRole("region", { name: "Evidence" })).toContainText("KeyError");
  });

  await test.step("claim, snooze and release", async () => {
    await decide(page, "Claim");
    await expect(details).toContainText("Claimed by visitor@example.com");
    await decide(page, "Snooze");
    await expect(details).toContainText("Until");
    await decide(page, "Release");
    await expect(details).toContainText("Unclaimed");
  });

  await test.step("a plan that changes behind the dialog is not approved", async () => {
    const detailUrl = `**/api/v1${new URL(page.url()).pathname}`;
    await page.route(detailUrl, async (route) => {
      const json: Schemas["IncidentResponse"] = await (await route.fetch()).json();
      json.summary.headline = "An earlier plan";
      for (const decision of json.decisions) decision.planDigest = `sha256:${"0".repeat(64)}`;
      await route.fulfill({ json });
    });
    await page.reload();
    await expect(verdict).toContainText("An earlier plan");
    await getDecisionButton(page, "Approve").press("Enter");
    await page.unrouteAll({ behavior: "wait" });
    await page.evaluate(() => dispatchEvent(new Event("visibilitychange")));
    await expect(verdict).not.toContainText("An earlier plan");

    const response = page.waitForResponse("**/approve");
    await dialog.getByRole("button", { name: "Approve plan" }).click();
    expect((await response).status()).toBe(409);
    await expect(dialog.getByRole("alert")).toBeVisible();
    await expectAccessible(page);
    await page.keyboard.press("Escape");
    await expect(getDecisionButton(page, "Approve")).toBeFocused();
  });

  await test.step("approve", async () => {
    await decide(page, "Approve");
    await page.getByRole("button", { name: "Resume" }).click();
    await expect(verdict).toContainText("Result within");
    await page.getByLabel("Speed").selectOption("120");
    await expect(verdict.getByText("Fixed", { exact: true })).toBeVisible();
    await page.getByLabel("Speed").selectOption("10");
    await expectAccessible(page);
  });

  await test.step("undo", async () => {
    await decide(page, "Undo");
    await expect(page.getByRole("region", { name: "Execution" }).getByText("Undone", { exact: true })).toBeVisible();
    await expect(verdict).toContainText(/undid that.*Fix undone.*kubectl incident allow/);
    await post(page, "demo/reset");
  });
});

test("a user without permission cannot approve, and sees why", async ({ page }) => {
  await page.goto("/ops");
  const { namespace, name } = await findIncident(page.request, { namespace: "payments", phase: "AwaitingApproval" });
  await page.goto(`/incidents/${namespace}/${name}`);
  await expect(getDecisionButton(page, "Approve")).toBeDisabled();
  await expect(page.getByText(/Approve is unavailable.*permission/)).toBeVisible();
  await getDecisionButton(page, "Claim").press("Enter");
  await expect(page.getByText(/Claim is unavailable.*permission/)).toBeVisible();
  await expect(page.getByRole("dialog")).toBeHidden();
});

test("the trigger form shows a refusal, then opens an Incident whose text stays text", async ({ page }) => {
  const symptom = "<b>slow</b> checkout";
  const dialog = page.getByRole("dialog");
  await page.goto("/ops?namespace=payments");
  await page.getByRole("button", { name: "New Incident" }).click();
  await dialog.getByLabel("Name", { exact: true }).fill("checkout-api");
  await dialog.getByLabel("Symptom").fill(symptom);
  await dialog.getByRole("button", { name: "Open Incident" }).click();
  await expect(dialog.getByRole("alert")).toContainText("payments");
  await dialog.getByLabel("Namespace").fill("checkout");
  await dialog.getByRole("button", { name: "Open Incident" }).click();
  await expect(page.getByRole("region", { name: "Details" })).toContainText(symptom);
  await post(page, "demo/reset");
});
