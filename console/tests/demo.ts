import { expect, type APIRequestContext, type Page } from "@playwright/test";
import type { Schemas } from "../src/api/client";

/** Send a command as the page would. The page must already show the console, which determines the Origin. */
export async function post(page: Page, path: string, data: object = {}) {
  await expect(
    await page.request.post(`/api/v1/${path}`, { data, headers: { Origin: new URL(page.url()).origin } }),
  ).toBeOK();
}

/** Wait until an Incident matches the filters, and return the newest one. */
export async function findIncident(request: APIRequestContext, params: Record<string, string>) {
  let incident: Schemas["IncidentSummary"] | undefined;
  await expect
    .poll(
      async () => {
        const list: Schemas["IncidentList"] = await (await request.get("/api/v1/incidents", { params })).json();
        return (incident = list.items[0]);
      },
      { intervals: [200], timeout: 90_000 },
    )
    .toBeDefined();
  return incident as Schemas["IncidentSummary"];
}

export function getDecisionButton(page: Page, name: Schemas["Action"]) {
  return page.getByRole("group", { name: "Decisions" }).getByRole("button", { name });
}

export async function decide(page: Page, action: Schemas["Action"]) {
  await getDecisionButton(page, action).click();
  await page.getByRole("dialog").getByRole("button", { name: action }).click();
  await expect(page.getByRole("dialog")).toBeHidden();
}
