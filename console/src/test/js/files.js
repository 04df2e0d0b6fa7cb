/** Browsing and changing files in Chromium. The tests run in order. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { it } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { follow, inspect, origin, origins, page, press, shown } from "./browser.js";
import { directory, leasefs, until } from "./fixture.js";

const MARKUP_NAME = `<img src=x> "a&b" #1+2 100%.txt`;
const MARKUP = `<img src=x onerror="throw Error('ran')"><script>throw Error("ran")</script>`;
const LONG_NAME = "long-".repeat(48);
const ARCHIVE = randomBytes(5_000_000);

export async function uploadFiles() {
  const data = `${directory}/data`;
  mkdirSync(`${data}/logs`, { recursive: true });
  for (let i = 10; i < 70; i++) writeFileSync(`${data}/part-${i}`, `part ${i}`);
  writeFileSync(`${data}/${MARKUP_NAME}`, MARKUP);
  writeFileSync(`${data}/logs/${LONG_NAME}`, "x".repeat(100_000));
  writeFileSync(`${data}/video.mp4`, Buffer.alloc(2_500_000, "frame\0"));
  await leasefs("put", "-r", data, "/data");
  await Promise.all([
    leasefs("quota", "set", "--bytes", "12MiB", "/data/logs"),
    leasefs("ln", "-s", "data/logs/../part-11", "/latest"),
    // Cannot be repaired once one of the four chunkservers is dead.
    leasefs("put", "--replication", "4", `${data}/part-10`, "/data/everywhere"),
  ]);
}

/** @param {RegExp} name */
const row = (name) => page.getByRole("region", { name: "Files" }).getByRole("row", { name });
/** @param {number} count */
const listed = (count) =>
  until(`${count} rows`, async () => (await page.locator("tbody tr").count()) === count);
/** @param {string} path */
const content = async (path) =>
  (await fetch(`${origin}/console/download?${new URLSearchParams({ path })}`)).text();

/** @param {Record<string, Buffer | string>} files */
async function upload(files) {
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), press("Upload")]);
  await chooser.setFiles(
    Object.entries(files).map(([name, data]) => ({
      name,
      mimeType: "text/html",
      buffer: Buffer.from(data),
    })),
  );
}

export function fileTests() {
  it("shows the bytes that are stored, and a shared disk once", async () => {
    await page.goto(origin);
    await shown(/^2\.5 MiB$/);
    await shown(/^7\.4 MiB in all replicas/);
    const { space, nodes } = await (await fetch(`${origin}/console/overview`)).json();
    assert.equal(space.totalBytes, nodes[0].totalBytes);
  });

  it("shows file names and content as text", async () => {
    await page.goto(`${origin}/#files=/data`);
    await follow(MARKUP_NAME);
    await shown(/1 chunk, replication 3/);
    assert.equal(await page.locator("pre").innerText(), MARKUP);
    assert.equal(await page.locator("main img, main script").count(), 0);
    await inspect("preview", ["light"]);
  });

  it("pages, sorts and filters a directory", async () => {
    await follow("data");
    await shown(/64 entries/);
    await listed(50);
    await follow("Next page");
    await listed(14);
    await follow("Previous page");
    await listed(50);
    await follow("Size");
    await page.locator("tbody tr:nth-child(1)", { hasText: "video.mp4" }).waitFor();
    assert.match(
      await page.locator("tbody tr:nth-child(2)").innerText(),
      /logs\/\s+97.7 KiB\s+1 file\s+97.7 KiB of 12.0 MiB/,
    );
    await page.screenshot({ path: "target/screenshots/sorted.png" });
    await page.getByLabel("Filter by name").pressSequentially("MP4");
    await listed(1);
  });

  it("maps a file's replicas", async () => {
    await follow("video.mp4");
    await shown(/This is a binary file/);
    assert.equal(await page.getByRole("cell", { name: "replica" }).count(), 9);
    await inspect("replicas");
    await page.goto(`${origin}/#files=/missing`);
    await shown(/\/missing: no such/);
  });

  it("leads from a symbolic link to its target", async () => {
    await page.goto(`${origin}/#files=/`);
    await follow("latest → data/logs/../part-11");
    await follow("data/logs/../part-11");
    await shown(/^part 11$/);
  });

  it("uploads files and downloads the same bytes", async () => {
    const image = readFileSync("../docs/images/console.png");
    await page.goto(`${origin}/#files=/data/logs`);
    await upload({ "archive.tar": ARCHIVE, "chart.png": image, "index.html": MARKUP, empty: "" });
    await shown(/4 of 4 files stored/);
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      follow("Download archive.tar"),
    ]);
    assert.equal(download.suggestedFilename(), "archive.tar");
    assert.ok(readFileSync(await download.path()).equals(ARCHIVE));
    await follow("chart.png");
    await page.waitForFunction(
      () => Number(Object(document.querySelector("img.preview")).naturalWidth) > 0,
    );
    await follow("logs");
  });

  it("saves a stored page instead of opening it", async () => {
    const address = `${origin}/console/download?path=/data/logs/index.html`;
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      page.evaluate((to) => location.assign(to), address),
    ]);
    assert.equal(readFileSync(await download.path(), "utf8"), MARKUP);
  });

  it("asks before it replaces a file, and explains a refused upload", async () => {
    await upload({ "index.html": "new" });
    await press("Cancel");
    await shown(/^cancelled$/);
    assert.equal(await content("/data/logs/index.html"), MARKUP);
    await upload({ "index.html": "new", "backup.tar": Buffer.alloc(8 << 20) });
    await press("Replace");
    await shown(/logs.*: quota exceeded/);
    assert.equal(await content("/data/logs/index.html"), "new");
  });

  it("creates a directory, and keeps every column in view beside a long name", async () => {
    await press("New directory");
    await page.getByLabel("Name", { exact: true }).fill("2026");
    await page.keyboard.press("Enter");
    await row(/^2026\/ 0 B/).waitFor();
    const table = page.getByRole("region", { name: "Files" }).locator(".scroll");
    assert.equal(await table.evaluate((box) => box.scrollWidth - box.clientWidth), 0);
    await inspect("files");
    await press("Close");
  });

  it("deletes a file and restores it from the trash", async () => {
    await press("Delete index.html");
    await page.screenshot({ path: "target/screenshots/dialog.png" });
    await press("Move to trash");
    await shown(/Moved .data.logs.index.html to the trash/);
    assert.equal(await row(/index.html/).count(), 0);
    await follow("Trash");
    await shown(/an earlier version/);
    await inspect("trash", ["light"]);
    await press("Restore /data/logs/index.html");
    await press("Restore");
    await shown(/^Restored/);
    assert.equal(await content("/data/logs/index.html"), "new");
  });

  it("takes, compares, browses, restores and deletes a snapshot", async () => {
    await page.goto(`${origin}/#files=/data/logs`);
    await follow("Snapshots…");
    await press("Take snapshot");
    await page.getByLabel("Name", { exact: true }).fill("nightly");
    await press("Create");
    await shown(/Created .data.logs..snapshot.nightly/);
    for (const change of ["delete&path=/data/logs/index.html", "mkdir&path=/data/logs/2027"]) {
      await fetch(`${origin}/console/change?action=${change}`, { method: "POST" });
    }
    await follow("Changes since nightly");
    await page.getByRole("row", { name: "2027/ created" }).waitFor();
    await inspect("changes");
    await follow("index.html");
    assert.equal(await page.locator("pre").innerText(), "new");
    await press("Copy");
    await press("Create");
    await shown(/^Copied/);
    assert.equal(await content("/data/logs/index.html-copy"), "new");
    await follow("nightly");
    await shown(/read-only snapshot/);
    assert.equal(await page.getByRole("button", { name: /Delete|Upload/ }).count(), 0);
    await follow("Snapshots");
    await press("Restore nightly");
    await press("Restore");
    await shown(/^Restored/);
    assert.equal(await content("/data/logs/index.html"), "new");
    await inspect("snapshots");
    await press("Delete nightly");
    await press("Delete permanently");
    await shown(/There are no snapshots/);
  });

  it("restores a version of a file, and a directory to a time", async () => {
    /** @type {(name: string, body: string) => Promise<unknown>} */
    const store = (name, body) =>
      fetch(`${origin}/console/upload?path=/notes/${name}&size=${body.length}&replace=1`, {
        method: "POST",
        body,
      });
    await fetch(`${origin}/console/change?action=mkdir&path=/notes`, { method: "POST" });
    await store("todo", "first");
    await sleep(1000);
    const then = new Date().toLocaleString("sv").replace(" ", "T").replace(/:00$/, "");
    await sleep(100);
    await store("todo", "the second");
    await store("later", "added later");

    await page.goto(`${origin}/#files=/notes/todo`);
    await follow("History of /notes/todo");
    await page.getByRole("button", { name: /^Restore a copy of trash entry/ }).click();
    await press("Next");
    await shown(/^Restore .notes.todo.old. This brings back 1 entry\./);
    await press("Restore");
    await shown(/^Restored .notes.todo.old/);
    assert.equal(await content("/notes/todo.old"), "first");
    await page.getByRole("button", { name: /^Restore trash entry/ }).click();
    await shown(/and moves 1 entry to the trash/);
    await press("Cancel");
    assert.equal(await content("/notes/todo"), "the second");
    await inspect("versions");

    await follow("notes");
    await follow("History of /notes");
    await page.getByLabel("State at").fill(then);
    await press("Restore to that time");
    await shown(/and moves 3 entries to the trash/);
    await press("Restore");
    await shown(/^Restored .notes\./);
    assert.equal(await content("/notes/todo"), "first");
  });

  it("leads from the trash to a deleted path's history, and purges one entry", async () => {
    await page.goto(`${origin}/#trash=1&filter=/notes/later`);
    await follow("History of /notes/later");
    await page.getByRole("row", { name: /11 B trash entry/ }).waitFor();
    await fetch(`${origin}/console/change?action=delete&path=/notes`, { method: "POST" });
    await follow("Trash");
    await page.getByRole("row", { name: /^.notes. 5 B/ }).waitFor();
    for (const path of ["/notes/later", "/notes"]) {
      await press(`Purge ${path}`);
      await press("Delete permanently");
      await shown(new RegExp(`^Purged ${path}\\.`));
      assert.equal(
        await page.getByRole("button", { name: `Purge ${path}`, exact: true }).count(),
        0,
      );
    }
    await page.getByRole("button", { name: "Purge /notes/todo.old" }).waitFor();
  });

  it("divides the space by directory, and explains the overhead", async () => {
    await follow("Space");
    await page.getByRole("row", { name: /^Overhead: journals/ }).waitFor();
    await inspect("space");
    await follow("/data");
    await page.getByRole("row", { name: /^Files in this directory 7\.2 MiB 0 B 0 B/ }).waitFor();
    await page.getByRole("row", { name: /^.data.logs .* everything: / }).waitFor();
    assert.equal(await page.getByRole("region", { name: "Disks" }).count(), 0);
  });

  it("continues a report on space that takes several requests", async () => {
    let requests = 0;
    await page.route("**/console/space?*", (route) => {
      requests++;
      return route.continue({ url: `${route.request().url()}&seconds=0` });
    });
    await page.goto(`${origin}/#space=/`);
    await page.getByRole("row", { name: /^Overhead: journals/ }).waitFor();
    await page.unroute("**/console/space?*");
    assert.ok(requests > 2);
  });

  it("names a failing schedule by its path", async () => {
    await fetch(`${origin}/console/change?action=copy&path=/data/logs&target=/tight`, {
      method: "POST",
    });
    await leasefs("quota", "set", "--retained", "1", "/tight");
    await leasefs("snapshot", "schedule", "/tight", "--every", "1s", "--keep", "10s");
    await page.goto(origin);
    await shown(/snapshot of .tight failed/);
    await follow("Snapshots");
    await shown(/^Warning: .*snapshot of .tight failed/);
    await leasefs("rm", "-r", "--skip-trash", "--yes", "/tight");
  });

  it("lets another site neither change nor embed anything", async (t) => {
    const actions = [
      "action?name=start",
      "change?action=delete&path=/data",
      "upload?path=/x&size=0",
    ].map((action) => `${origin}/console/${action}`);
    const forms = actions.map((action) => `<form method=post action="${action}"><button></form>`);
    const image = `<img src="${origin}/console/download?path=/data/logs/chart.png">`;
    const site = createServer((_, response) => response.end(`<html>${image}${forms.join("")}`));
    t.after(() => site.close());
    await once(site.listen(0, "127.0.0.1"), "listening");
    const { port } = /** @type {import("node:net").AddressInfo} */ (site.address());
    origins.add(`http://127.0.0.1:${port}`);
    for (const [i, action] of actions.entries()) {
      await page.goto(`http://127.0.0.1:${port}`);
      assert.equal(await page.evaluate(() => document.images[0].naturalWidth), 0);
      const [response] = await Promise.all([
        page.waitForResponse(action),
        page.locator("button").nth(i).click(),
      ]);
      await page.waitForURL((url) => url.href === action);
      assert.equal(response.status(), 403);
    }
    assert.equal(await content("/data/logs/index.html"), "new");
    assert.equal((await (await fetch(`${origin}/console/overview`)).json()).writer, undefined);
  });
}
