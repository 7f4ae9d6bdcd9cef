import type { Schemas } from "../src/api/client";
import { expect, expectAccessible, test } from "./fixtures";

test("a prediction shows its interval, hit rate and outage", async ({ page }) => {
  await page.route("**/api/v1/incidents/*/*", async (route) => {
    const json: Schemas["IncidentResponse"] = await (await route.fetch()).json();
    const forecast = {
      abstained: false,
      at: "2026-01-31T12:00:00Z",
      series: "volume of data",
      current: "8Gi",
      limit: "10Gi",
      slopePerHour: "1Gi",
      exhaustionSeconds: 7200,
      exhaustionLowSeconds: 5400,
      exhaustionHighSeconds: 9000,
    };
    await route.fulfill({ json: { ...json, forecast, hitRate: "3/4", outage: "disk-full" } });
  });
  await page.goto("/ops");
  await page.locator('a[href^="/incidents/"]').first().click();
  const card = page.getByRole("region", { name: "Forecast" });
  await expect(card.getByRole("img", { name: "Runs out 2h after the forecast" })).toBeVisible();
  await expect(card).toContainText(/80% interval.*13:30:00.*14:30:00.*3\/4/);
  await expect(card.getByRole("link")).toHaveAttribute("href", /\/disk-full$/);
  await expectAccessible(page);
  await page.unrouteAll({ behavior: "ignoreErrors" });
});
