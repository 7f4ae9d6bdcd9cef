import { defineConfig } from "@playwright/test";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";

const { CHROMIUM, CONSOLE_URL, CONSOLE_PORT = "18090", PATH = "" } = process.env;
const baseURL = CONSOLE_URL ?? `http://127.0.0.1:${CONSOLE_PORT}`;

export default defineConfig({
  testDir: "tests",
  // All specs share one simulated cluster.
  workers: 1,
  forbidOnly: true,
  reporter: "list",
  timeout: 120_000,
  // Shorter than the polling interval, so that polling cannot hide a broken stream.
  expect: { timeout: 20_000 },
  projects: [
    { name: "specs", testMatch: "*.spec.ts" },
    { name: "screenshot", testMatch: "screenshot.ts" },
    { name: "bench", testMatch: "*.bench.ts" },
  ],
  use: {
    baseURL,
    actionTimeout: 30_000,
    viewport: { width: 1440, height: 900 },
    timezoneId: "UTC",
    screenshot: "only-on-failure",
    launchOptions: {
      executablePath:
        CHROMIUM ??
        PATH.split(delimiter)
          .map((directory) => join(directory, "chromium"))
          .find(existsSync),
      args: ["--disable-gpu", "--disable-quic"],
    },
  },
  webServer: CONSOLE_URL
    ? undefined
    : {
        command: `../.venv/bin/incident-commander console --demo --port ${CONSOLE_PORT}`,
        url: `${baseURL}/readyz`,
        timeout: 120_000,
      },
});
