import { expect, expectAccessible, test } from "./fixtures";

// The demo has no login, so these specs mock the session routes. e2e/ logs in against a real cluster.
test.beforeEach(async ({ page }) => {
  let isLoggedIn = false;
  await page.route("**/api/v1/me", (route) =>
    isLoggedIn ? route.continue() : route.fulfill({ status: 401, json: {} }),
  );
  await page.route("**/api/v1/session", (route, request) => {
    if (request.method() === "GET") return route.fulfill({ json: { mode: "token", oidc: false, error: null } });
    isLoggedIn = request.postDataJSON().token === "valid";
    return route.fulfill(isLoggedIn ? { status: 204 } : { status: 401, json: { detail: "The token was rejected" } });
  });
});

test("a wrong token is reported, and a valid one opens the requested page", async ({ page }) => {
  await page.goto("/ops?q=ledger");
  await page.getByLabel("Bearer token").fill("wrong");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("alert")).toHaveText("The token was rejected");
  await expectAccessible(page);
  await page.getByLabel("Bearer token").fill("valid");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("searchbox")).toHaveValue("ledger");
});

test("a login link is redeemed and removed from the address bar", async ({ page }) => {
  await page.goto("/ops#secret=valid");
  await expect(page.getByRole("heading", { name: "Operations" })).toBeVisible();
  await expect(page).toHaveURL("/ops");
});
