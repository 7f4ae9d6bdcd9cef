import type { Schemas } from "../src/api/client";
import { expect, expectAccessible, test } from "./fixtures";

function buildCurve(revision: number, minutes: number, usage: (minute: number) => number) {
  const ages = Array.from({ length: 40 }, (_, index) => (index * minutes) / 39);
  return {
    revision,
    isPrevious: false,
    hasCrashed: false,
    isAgeUnknown: false,
    pod: `web-${revision}`,
    ageSeconds: ages.map((minute) => Math.round(60 * minute)),
    permille: ages.map((minute) => Math.round(usage(minute) + 6 * Math.sin(5 * minute))),
  };
}

const warmUp = (minute: number) => 300 - 150 * Math.exp(-minute);

test("a growing release is plotted beside the previous revision", async ({ page }, testInfo) => {
  const forecast: Partial<Schemas["Forecast"]> = {
    abstained: false,
    at: "2026-01-31T12:00:00Z",
    series: "memory of web-7/app",
    current: "154Mi",
    limit: "256Mi",
    slopePerHour: "384Mi",
    exhaustionSeconds: 960,
    exhaustionLowSeconds: 780,
    exhaustionHighSeconds: 1200,
    restartGainSeconds: 720,
    revisions: {
      curves: [
        buildCurve(7, 12, (minute) => warmUp(minute) + 25 * minute),
        { ...buildCurve(7, 25, (minute) => warmUp(minute) + 28 * minute), hasCrashed: true },
        { ...buildCurve(6, 28, warmUp), isPrevious: true },
      ],
      exhaustionPermille: 1000,
      isReleaseSuspected: true,
      message: "revision 7 grows and revision 6 did not; the load is similar",
    },
  };
  await page.route("**/api/v1/incidents/*/*", async (route) => {
    const json: Schemas["IncidentResponse"] = await (await route.fetch()).json();
    await route.fulfill({ json: { ...json, forecast } });
  });
  await page.goto("/ops");
  await page.locator('a[href^="/incidents/"]').first().click();
  const card = page.getByRole("region", { name: "Forecast" });
  const plot = card.getByRole("img", { name: "Usage by container age" });
  await expect(plot).toHaveAccessibleName(
    /7 \(current\): from 15% to 60% of the limit in 12m.*6 \(previous\).*out 16m/,
  );
  await expect(plot).toContainText(/In 16m.*Limit 256Mi/);
  await expect(card).toContainText(/Revision 7 \(crashed\).*Revision 7 grows.*Buys about 12m/);
  const getTop = async (line: string) => (await plot.locator(`.revision-${line}`).boundingBox())?.y ?? NaN;
  expect(await getTop("current")).toBeLessThan(await getTop("previous"));
  expect(Math.abs((await getTop("forecast")) - (await getTop("limit")))).toBeLessThan(5);
  await expectAccessible(page);
  await card.screenshot({ path: testInfo.outputPath("light.png") });
  await page.setViewportSize({ width: 320, height: 800 });
  await page.emulateMedia({ colorScheme: "dark" });
  await card.screenshot({ path: testInfo.outputPath("dark-narrow.png") });
  await page.unrouteAll({ behavior: "ignoreErrors" });
});
