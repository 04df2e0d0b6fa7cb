/** The manual's site in Chromium, after MkDocs has built it. */
import assert from "node:assert/strict";
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { resolve } from "node:path";
import { after, before, describe, it } from "node:test";
import { fileURLToPath, pathToFileURL } from "node:url";
import { closeBrowser, follow, openBrowser, origin, page, problems, useOrigin } from "./browser.js";
import { start, stopAll } from "./fixture.js";

const site = resolve("../site/target");

/** Whether the file exists and has the link's anchor. @param {URL} link */
function resolves(link) {
  const file = fileURLToPath(link);
  const id = decodeURIComponent(link.hash.slice(1));
  return existsSync(file) && (!id || readFileSync(file, "utf8").includes(` id="${id}"`));
}

describe("the manual's site", () => {
  before(async () => {
    const server = ["-u", "-m", "http.server", "--bind", "127.0.0.1", "--directory", site, "0"];
    useOrigin(`http://127.0.0.1:${await start("/usr/bin/python3", server, /port (\d+)/)}`);
    await openBrowser();
  });

  after(async () => {
    await closeBrowser();
    await stopAll();
  });

  it("has the target of every link and image", () => {
    const pages = readdirSync(site, { recursive: true, encoding: "utf8" }).filter(
      (name) => name.endsWith(".html") && name !== "404.html",
    );
    assert.ok(pages.includes("docs/using/tutorial.html"));
    const broken = pages.flatMap((name) => {
      const file = resolve(site, name);
      return [...readFileSync(file, "utf8").matchAll(/<(?:a|img) [^>]*?(?:href|src)="([^"]*)"/g)]
        .map(([, link]) => new URL(link, pathToFileURL(file)))
        .filter((link) => link.protocol === "file:" && !resolves(link))
        .map((link) => `${name}: ${link}`);
    });
    assert.deepEqual(broken, []);
  });

  it("finds a task by a search", async () => {
    await page.goto(origin);
    await page.getByRole("textbox", { name: "Search" }).pressSequentially("replace a disk");
    const found = page.locator('.md-search-result a[href*="operating/servers.html"]');
    await found.filter({ hasText: "Replace a disk" }).first().click();
    await page.waitForURL(/servers\.html.*#replace-a-disk$/);
    await page.getByRole("heading", { name: "Replace a disk" }).waitFor();
    await page.screenshot({ path: "target/screenshots/site.png" });
  });

  it("finds an option by its name with dashes", async () => {
    await page.goto(`${origin}/?q=--skip-trash`);
    await page.locator('.md-search-result a[href*="reference/cli.html"]').first().waitFor();
  });

  it("leads from the navigation to the source code", async () => {
    await page.goto(origin);
    await follow("Internals");
    await page.getByRole("link", { name: "LeaseTable", exact: true }).first().click();
    await page.getByText("class LeaseTable").waitFor();
  });

  it("used no other origin and had no script error", () => assert.deepEqual(problems, []));
});
