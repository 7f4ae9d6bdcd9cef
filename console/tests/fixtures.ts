import { AxeBuilder } from "@axe-core/playwright";
import { test as base, expect, type Page } from "@playwright/test";

export { expect };

/** A test that is logged in, and fails on uncaught errors and Content Security Policy violations. */
export const test = base.extend({
  page: async ({ page, baseURL }, use) => {
    const errors: string[] = [];
    page.on("pageerror", (error) => errors.push(error.message));
    page.on("console", (message) => {
      if (message.text().includes("Content Security Policy")) errors.push(message.text());
    });
    const token = process.env.CONSOLE_TOKEN;
    if (token && baseURL)
      await expect(
        await page.request.post("/api/v1/session", { data: { token }, headers: { Origin: new URL(baseURL).origin } }),
      ).toBeOK();
    await use(page);
    expect(errors).toEqual([]);
  },
});

const AXE_TAGS = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"];

/** Run axe in the dark theme at phone width and in the light theme at full width. Neither may scroll sideways. */
export async function expectAccessible(page: Page) {
  const phone = { width: 320, height: 800 };
  await expect(page.locator(".skeleton")).toHaveCount(0);
  for (const [colorScheme, viewport] of [
    ["dark", phone],
    ["light", page.viewportSize() ?? phone],
  ] as const) {
    await page.setViewportSize(viewport);
    await page.emulateMedia({ colorScheme });
    await expect(page.locator("html")).toHaveAttribute("data-theme", colorScheme);
    // The pages have no frames, so axe needs no second tab to merge its results.
    const { violations } = await new AxeBuilder({ page })
      .setLegacyMode()
      .options({ resultTypes: ["violations"], preload: false })
      .withTags(AXE_TAGS)
      .analyze();
    expect(
      violations.flatMap(({ id, nodes }) =>
        nodes.map(({ html, failureSummary }) => `${id}: ${html} ${failureSummary}`),
      ),
      colorScheme,
    ).toEqual([]);
    expect(await page.evaluate(() => document.documentElement.scrollWidth), "page width").toBeLessThanOrEqual(
      viewport.width,
    );
  }
}
