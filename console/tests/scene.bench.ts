import { expect, test } from "./fixtures";
import { countFrames, waitForRepaints } from "./frames";

const IDLE_MS = 2000;

test("CPU time per frame of the 3D view", async ({ page }) => {
  await page.goto("/scene/lying-agent");
  await expect(page.locator("canvas")).toBeVisible();
  await page.getByRole("button", { name: "Last step" }).click();
  await page.getByLabel("Playback speed").selectOption("2");
  await waitForRepaints(page);

  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  const getFrames = await countFrames(page);
  async function sample() {
    const { metrics } = await session.send("Performance.getMetrics");
    const read = (name: string) => 1000 * (metrics.find((metric) => metric.name === name)?.value ?? NaN);
    return {
      frames: await getFrames(),
      thread: read("ThreadTime"),
      script: read("ScriptDuration"),
      wall: read("Timestamp"),
    };
  }

  await page.getByRole("button", { name: "Play", exact: true }).click();
  const start = await sample();
  await page.locator("[aria-label=Play]").waitFor({ timeout: 90_000 });
  const end = await sample();
  await page.waitForTimeout(IDLE_MS);
  const settled = await getFrames();
  await page.waitForTimeout(IDLE_MS);
  const idleFrames = (await getFrames()) - settled;

  const frames = end.frames - start.frames;
  const perFrame = (key: keyof typeof end) => Number(((end[key] - start[key]) / frames).toFixed(2));
  console.table({
    Frames: frames,
    "Main thread CPU per frame (ms; 60 fps allows 16.7)": perFrame("thread"),
    "Script CPU per frame (ms)": perFrame("script"),
    "Frames per second with software rendering": Math.round(1000 / perFrame("wall")),
    "Frames while idle": idleFrames,
  });
  expect(idleFrames).toBe(0);
});
