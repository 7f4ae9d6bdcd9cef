import { post } from "./demo";
import { expect, expectAccessible, test } from "./fixtures";
import { countFrames, waitForRepaints } from "./frames";

test("with reduced motion, 3D loads on request, matches 2D and draws only after a change", async ({ page }) => {
  const requests: string[] = [];
  page.on("request", (request) => requests.push(request.url()));
  await page.emulateMedia({ reducedMotion: "reduce" });
  await page.goto("/scene/lying-agent");
  const nodes = page.getByRole("list", { name: /Agents|Affected workloads/ }).getByRole("listitem");
  const liar = nodes.filter({ hasText: "Quarantined" });
  await expect(liar).toContainText("Prediction");
  const labels = await nodes.allTextContents();
  expect(requests.join()).not.toContain("SpatialView");

  await page.getByRole("button", { name: "3D" }).click();
  await expect(page.locator("canvas")).toBeVisible();
  expect(requests.join()).toContain("SpatialView");
  await expect(nodes).toHaveText(labels);
  await waitForRepaints(page);

  const getFrames = await countFrames(page);
  const position = (await liar.getAttribute("style")) ?? "";
  await page.getByRole("button", { name: "Rotate left" }).press("Enter");
  await expect(liar).not.toHaveAttribute("style", position);
  await page.getByRole("button", { name: "Reset camera" }).press("Enter");
  await expect(liar).toHaveAttribute("style", position);
  await page.getByRole("button", { name: "Previous step" }).press("Enter");
  await waitForRepaints(page);
  expect(await getFrames()).toBe(3);
  await expectAccessible(page);

  await page
    .locator("canvas")
    .evaluate((canvas: HTMLCanvasElement) =>
      canvas.getContext("webgl2")?.getExtension("WEBGL_lose_context")?.loseContext(),
    );
  await expect(page.getByText("WebGL 2 is unavailable")).toBeVisible();
  await expect(nodes).toHaveText(labels);
});

test("without WebGL, the 2D view follows a new Incident to its quorum", async ({ page }) => {
  await page.addInitScript(() => {
    HTMLCanvasElement.prototype.getContext = () => null;
  });
  await page.goto("/scene");
  await expect(page.getByText("WebGL 2 is unavailable")).toBeVisible();
  await post(page, "demo/scenarios/lying-agent");
  await expect(page.getByRole("link", { name: "Open Incident" })).toHaveAttribute("href", /\/shipping(-\d+)?\//);
  await page.getByRole("button", { name: "Quorum reached" }).click();
  await expect(page.getByRole("list", { name: "Agents" })).toContainText("Prediction Quarantined");
  await post(page, "demo/reset");
});
