import type { Page } from "@playwright/test";

/** Count the WebGL frames drawn from now on. Each frame clears the canvas once. */
export async function countFrames(page: Page): Promise<() => Promise<number>> {
  const counter = await page.evaluateHandle(() => {
    const state = { frames: 0 };
    const { clear } = WebGL2RenderingContext.prototype;
    WebGL2RenderingContext.prototype.clear = function (mask) {
      state.frames++;
      clear.call(this, mask);
    };
    return state;
  });
  return () => counter.evaluate(({ frames }) => frames);
}

/** Give the page several opportunities to draw. */
export async function waitForRepaints(page: Page) {
  await page.evaluate(async () => {
    for (let count = 0; count < 5; count++) await new Promise(requestAnimationFrame);
  });
}
