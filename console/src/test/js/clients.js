/** The pages of clients in Chromium. The tests run in order, while `leasefs elect` holds a lock. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { after, before, it } from "node:test";
import { follow, inspect, origin, page, press, shown } from "./browser.js";
import { leasefsWithInput } from "./fixture.js";

const ACCOUNT = "<b>eve</b>";
const DIRECTORY = "/<img src=x>\u202e";
const SHOWN_DIRECTORY = "/<img src=x>\\u202e";

/** @param {string} name */
const region = (name) => page.getByRole("region", { name, exact: true });
/** @type {(card: string, hasText: string | RegExp) => import("playwright-core").Locator} */
const row = (card, hasText) => region(card).getByRole("row").filter({ hasText });
const assertNoMarkup = async () => assert.equal(await page.locator("main :is(img, b)").count(), 0);

export function clientTests() {
  /** @type {ReturnType<typeof leasefsWithInput>} */
  let writer;
  /** @type {ReturnType<typeof setInterval>} */
  let feeding;

  before(async () => {
    const mkdir = new URLSearchParams({ action: "mkdir", path: DIRECTORY });
    assert.ok((await fetch(`${origin}/console/change?${mkdir}`, { method: "POST" })).ok);
    writer = leasefsWithInput(ACCOUNT, "append", "--create", "-", `${DIRECTORY}/log`);
    feeding = setInterval(() => writer.stdin.write(`${"x".repeat(9_999)}\n`), 250);
  });

  after(async () => {
    clearInterval(feeding);
    writer.stdin.end();
    if (writer.exitCode === null) await once(writer, "exit");
    await page.goto(origin);
  });

  it("finds the busiest client, its user and its directory, and shows their names as text", async () => {
    await follow("Clients");
    await press("Bytes");
    const busiest = region("Busiest clients").locator("tbody tr").first();
    await busiest
      .filter({ hasText: SHOWN_DIRECTORY })
      .filter({ hasText: /[KM]iB/ })
      .waitFor();
    await row("Busiest users", `${ACCOUNT}*`).waitFor();
    await row("Busiest directories", SHOWN_DIRECTORY).waitFor();
    await press("Refresh");
    await row("All clients", ACCOUNT)
      .getByRole("cell", { name: `${writer.pid}` })
      .waitFor();
    await assertNoMarkup();
    await inspect("clients");
  });

  it("filters the clients", async () => {
    await row("All clients", "leasefs elect").waitFor();
    await page.getByRole("searchbox").fill("<B>EVE");
    await row("All clients", "leasefs elect").waitFor({ state: "detached" });
    assert.equal(await region("All clients").locator("tbody tr").count(), 1);
  });

  it("shows what one client claims, holds and waits for, and how to evict it", async () => {
    const link = row("All clients", ACCOUNT).getByRole("link");
    const id = await link.innerText();
    await link.click();
    await shown(new RegExp(`^leasefs client evict ${id}$`));
    assert.ok((await region("What it says about itself").innerText()).includes(ACCOUNT));
    assert.doesNotMatch(await region("What the master knows").innerText(), /eve/);
    await row("What it holds", `${SHOWN_DIRECTORY}/log`).waitFor();
    await row("Where its time goes", /Chunkserver 127/)
      .first()
      .waitFor();
    assert.equal(await page.locator(".lease", { hasText: "scheduler" }).count(), 0);
    assert.doesNotMatch(await page.locator("main").innerText(), /NaN|undefined/);
    await assertNoMarkup();
    await inspect("client", ["light"]);
  });

  it("leads from a lease on the timeline to its client", async () => {
    await follow("Back to the clients");
    await region("Lease timeline")
      .getByRole("link", { name: /scheduler/ })
      .click();
    await row("What it holds", "scheduler").waitFor();
    await region("Lease timeline").locator(".lease", { hasText: "scheduler" }).waitFor();
  });
}
