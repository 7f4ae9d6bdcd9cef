import { defineConfig } from "@playwright/test";
import demo from "../playwright.config";

// `make e2e-console` prepares the cluster and runs these specs.
export default defineConfig({
  ...demo,
  testDir: ".",
  projects: undefined,
  timeout: 360_000,
  use: { ...demo.use, ignoreHTTPSErrors: true, screenshot: { mode: "on", fullPage: true } },
});
