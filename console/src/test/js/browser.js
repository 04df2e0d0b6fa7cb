/** The one page in Chromium that the tests share. */
import assert from "node:assert/strict";
import { AxeBuilder } from "@axe-core/playwright";
import { chromium } from "playwright-core";
import { TIMEOUT_MILLIS } from "./fixture.js";

/** @type {import("playwright-core").Browser | undefined} */
let browser;
/** @type {import("playwright-core").Page} */
export let page;
/** Script errors, policy violations and requests to other origins. @type {string[]} */
export const problems = [];
/** The console under test. */
export let origin = "";
/** The origins that tests have opened. @type {Set<string>} */
export const origins = new Set();

/** @param {string} address */
export function useOrigin(address) {
  origins.add(address);
  return (origin = address);
}

/** @param {string} name */
export const press = (name) => page.getByRole("button", { name, exact: true }).click();
/** @param {string} name */
export const follow = (name) => page.getByRole("link", { name, exact: true }).click();

/** Waits for text on the page and returns the pattern's groups. @param {RegExp} pattern */
export async function shown(pattern) {
  return pattern.exec(await page.getByText(pattern).first().innerText())?.slice(1) ?? [];
}

/**
 * Saves a screenshot and checks accessibility, in each color scheme.
 * @param {string} name
 * @param {("dark" | "light")[]} schemes
 */
export async function inspect(name, schemes = ["dark"]) {
  for (const colorScheme of schemes) {
    await page.emulateMedia({ colorScheme });
    await page.screenshot({ path: `target/screenshots/${name}-${colorScheme}.png` });
    const { violations } = await new AxeBuilder({ page })
      .setLegacyMode()
      .options({ preload: false })
      .analyze();
    assert.deepEqual(
      violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`),
      [],
    );
  }
}

export async function openBrowser() {
  browser = await chromium.launch({
    executablePath: process.env.CHROMIUM,
    args: ["--disable-gpu", "--disable-quic"],
  });
  const context = await browser.newContext({
    viewport: { width: 1360, height: 880 },
    deviceScaleFactor: 1.5,
    reducedMotion: "reduce",
  });
  context.setDefaultTimeout(TIMEOUT_MILLIS);
  page = await context.newPage();
  page.on("pageerror", (error) => problems.push(error.message));
  page.on(
    "console",
    (line) => /Content.Security.Policy/.test(line.text()) && problems.push(line.text()),
  );
  page.on(
    "request",
    (request) => origins.has(new URL(request.url()).origin) || problems.push(request.url()),
  );
}

export const closeBrowser = () => browser?.close();
