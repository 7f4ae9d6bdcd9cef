import { decide, findIncident, getDecisionButton, post } from "./demo";
import { expect, expectAccessible, test } from "./fixtures";

test("the approver sees each proposal's author, claim and diff, and only the right one stays", async ({ page }) => {
  await page.goto("/ops");
  await post(page, "demo/clock", { speed: 120, paused: false });
  await post(page, "demo/scenarios/proposed-fix");
  const { name } = await findIncident(page.request, { namespace: "travel", phase: "AwaitingApproval" });
  await page.goto(`/incidents/travel/${name}`);
  const card = page.getByRole("region", { name: "Proposed fix" });
  const request = /scripted-proposer.*has not checked.*more retries.*RETRIES.*-"1".*\+"5"/;
  await expect(card).toContainText(request);
  await expectAccessible(page);
  await getDecisionButton(page, "Approve").click();
  await expect(page.getByRole("dialog")).toContainText(request);
  await page.getByRole("dialog").getByRole("button", { name: "Approve" }).click();

  await expect(card).toContainText("LIVE_RATES", { timeout: 60_000 });
  await decide(page, "Approve");
  await findIncident(page.request, { namespace: "travel", phase: "Resolved" });
  await expect(page.getByRole("region", { name: "Execution" })).toContainText(
    /scripted-proposer.*Undone.*scripted-proposer.*Applied/,
  );
  await expect(page.getByRole("region", { name: "Timeline" }).getByText("scripted-proposer proposed")).toHaveCount(2);
  await expect(async () => {
    await page.goto("/scorecard?namespace=travel");
    await expect(page.getByRole("cell")).toHaveText(["scripted-proposer", "2", "1", "0", "1", "1"], { timeout: 5000 });
  }).toPass();
  await post(page, "demo/reset");
});
