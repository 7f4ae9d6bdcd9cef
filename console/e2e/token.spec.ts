import { expect, test } from "../tests/fixtures";
import { decide, expectOnlyShop, kubectl, logIn, shop } from "./cluster";

test("a bearer token decides under its own name and sees only its namespace", async ({ page }) => {
  await page.goto(shop.path);
  await page.getByText("Use a token instead").click();
  await page.getByLabel("Bearer token").fill(kubectl("create", "token", "default", "-n", shop.namespace));
  await page.getByRole("button", { name: "Log in" }).click();
  await decide(page, "Snooze");
  expect(shop.read(".spec.snooze.by")).toBe(`system:serviceaccount:${shop.namespace}:default`);
  await expectOnlyShop(page);
});

test("the login page explains that the cluster does not trust the issuer", async ({ page }) => {
  await logIn(page, "oncall@example.com");
  await expect(page.getByRole("alert")).toContainText("does not trust");
});
