import { expect, test } from "./fixtures";

// Such a read makes Chromium drop the change event, but only within one frame, which a test cannot hit reliably.
test("rendering never reads a media query list that has a listener", async ({ page }) => {
  await page.addInitScript(() => {
    MediaQueryList.prototype.addEventListener = function (...options: Parameters<EventTarget["addEventListener"]>) {
      EventTarget.prototype.addEventListener.apply(this, options);
      Object.defineProperty(this, "matches", {
        get: () => {
          reportError(new Error(`read of the watched list ${this.media}`));
          return matchMedia(this.media).matches;
        },
      });
    };
  });
  await page.goto("/ops");
  await expect(page.getByRole("heading", { level: 1 })).toBeVisible();
  for (const colorScheme of ["dark", "light"] as const) {
    await page.emulateMedia({ colorScheme });
    await expect(page.locator("html")).toHaveAttribute("data-theme", colorScheme);
  }
});
