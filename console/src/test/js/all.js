/** The console in Chromium and the alerts in Prometheus. The tests share a cluster and run in order. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, describe, it } from "node:test";
import {
  closeBrowser,
  follow,
  inspect,
  openBrowser,
  origin,
  page,
  press,
  problems,
  shown,
  useOrigin,
} from "./browser.js";
import { clientTests } from "./clients.js";
import { fileTests, uploadFiles } from "./files.js";
import {
  dist,
  leasefs,
  run,
  start,
  startCluster,
  startPrometheus,
  stopAll,
  until,
} from "./fixture.js";

const HEARTBEAT_SECONDS = 1;
const SERVER_DOWN = 'ALERTS{alertname="LeaseFsServerDown", alertstate="firing"}';

/** @type {import("./fixture.js").Cluster} */
let cluster;
/** @type {import("./fixture.js").Server} */
let leader;
/** @type {Awaited<ReturnType<typeof startPrometheus>>} */
let query;
let killed = "";
let gapSeconds = 0;

/** @returns {Promise<import("../../main/resources/io/leasefs/console/web/types.js").Overview>} */
const overview = async () => (await fetch(`${origin}/console/overview`)).json();

async function findLeader() {
  for (const master of cluster.masters) {
    const health = await (await fetch(`http://${master.admin}/health`)).json();
    if (health.state === "leading") return master;
  }
}

describe("a mini-cluster", () => {
  before(async () => {
    cluster = await startCluster();
    leader = await until("a leader", findLeader);
    useOrigin(`http://${leader.admin}`);
    const servers = [...cluster.masters, ...cluster.chunkservers];
    query = await startPrometheus(
      servers.map(({ admin }) => admin.replace("127.0.0.1", "localhost")),
    );
    await Promise.all([uploadFiles(), openBrowser()]);
  });

  after(async () => {
    await closeBrowser();
    await stopAll();
  });

  it("answers gRPC health checks and reflection", async () => {
    for (const [address, service] of [
      [leader.address, "MasterService"],
      [cluster.chunkservers[0].address, "ChunkService"],
    ]) {
      assert.match(
        await run("grpcurl", "-plaintext", address, "grpc.health.v1.Health/Check"),
        /"SERVING"/,
      );
      assert.match(
        await run("grpcurl", "-plaintext", address, "describe"),
        new RegExp(`service ${service} {\\s+rpc`),
      );
    }
  });

  describe("files", fileTests);

  it("is scraped by host name, with no server down", async () => {
    await until("seven targets", async () => (await query("up == 1")).length === 7);
    await until(
      "four servers",
      async () => (await query("leasefs_cluster_server_up == 1")).length === 4,
    );
    assert.deepEqual(await query(SERVER_DOWN), []);
  });

  it("shows masters, elections and rebalancing", async () => {
    await Promise.all([
      start(`${dist}/bin/leasefs`, ["elect", "scheduler", "host-a:8080"], /(token)/),
      leasefs("rebalance", "--threshold", "30%"),
    ]);
    await page.goto(origin);
    await page.getByRole("row", { name: /scheduler .* host-a:8080/ }).waitFor();
    await page.locator(".clients .lease", { hasText: "scheduler" }).waitFor();
    await shown(/B moved/);
    // The restored files share their chunks with the trash, which still owns them.
    await shown(/^2\d\.\d MiB in all replicas/);
    await shown(/No client is caching/);
    assert.equal(await page.getByRole("cell", { name: "follower" }).count(), 2);
  });

  it("filters and limits the chunkservers", async () => {
    const servers = page.getByRole("region", { name: "Chunkservers" });
    const filter = servers.getByRole("searchbox");
    await filter.fill("CS2");
    await servers.getByRole("row", { name: /cs1/ }).waitFor({ state: "detached" });
    assert.deepEqual(await servers.locator(".server").allTextContents(), ["cs2"]);
    await filter.fill("");
    await servers.getByRole("row", { name: /cs1/ }).waitFor();
    const limited = await fetch(`${origin}/console/overview?nodeLimit=1`);
    const { nodes, matchingNodes } = await limited.json();
    assert.deepEqual([nodes.length, matchingNodes], [1, 4]);
  });

  it("shows a killed primary's successor, and the gap that the writer measured", async (t) => {
    await press("Start sample writer");
    [killed] = await shown(/(\w+) is the primary/);
    await page.locator(".renewal").nth(8).waitFor();
    await press("Kill primary");
    await shown(/The master can reassign its lease in/);
    const [successor] = await shown(/(\w+) took over the same chunk/);
    assert.notEqual(successor, killed);
    const pid = Number(cluster.chunkservers.find(({ name }) => name === killed)?.pid);
    assert.throws(() => process.kill(pid, 0), { code: "ESRCH" });

    await page.locator(".row", { hasText: successor }).locator(".renewal").nth(4).waitFor();
    gapSeconds = Number(await shown(/^gap ([\d.]+) s/));
    const pauses = (await overview()).writer?.pauses ?? [];
    const measured = Math.max(...pauses.map(({ from, to }) => to - from)) / 1000;
    t.diagnostic(`${killed} to ${successor}: displayed ${gapSeconds} s, measured ${measured} s`);
    assert.ok(Math.abs(gapSeconds - measured) <= HEARTBEAT_SECONDS);
    assert.equal(await page.locator(".row", { hasText: killed }).locator(".expiry").count(), 2);
  });

  it("is accessible, and shows no error after the kill", async () => {
    await shown(new RegExp(`Restart ${killed} with`));
    assert.equal(await page.getByRole("alert").count(), 0);
    await inspect("failover", ["light", "dark"]);
  });

  it("keeps the expiry labels clear of the renewals on a phone", async () => {
    const size = page.viewportSize() ?? { width: 0, height: 0 };
    await page.setViewportSize({ width: 390, height: 800 });
    const row = page.locator(".row:has(.renewal):has(.expiry)").last();
    await row.scrollIntoViewIfNeeded();
    const tick = await row.locator(".renewal").last().boundingBox();
    const label = await row.locator(".expiry.master span").boundingBox();
    await page.screenshot({ path: "target/screenshots/phone-failover.png" });
    await page.setViewportSize(size);
    assert.ok(tick && label && label.y >= tick.y + tick.height);
  });

  it("shows the lease that a snapshot revokes", async () => {
    await press("Take snapshot");
    await shown(/A snapshot revoked the lease of \w+\. \w+ got the next one/);
    await shown(/^revoked for a snapshot$/);
    await page.screenshot({ path: "target/screenshots/revoked.png" });
  });

  it("reads back every record", async () => {
    await press("Stop and verify");
    await shown(/records read back, each exactly once/);
  });

  it("leads from Degraded to the files", async () => {
    await shown(new RegExp(`^leasefs node drain ${killed}$`));
    await follow("Show files");
    await page.getByRole("row", { name: /\/data\/everywhere 0x/ }).waitFor();
    await inspect("problems");
    await follow("/data/everywhere");
    await shown(/replication 4/);
  });

  it("charts the bytes that clients moved", async () => {
    await follow("Charts");
    await press("1 h");
    await shown(/Client writes .*peak [\d.]+ [KM]iB.s/);
    await shown(/Client reads .*peak [\d.]+ [KM]iB.s/);
    await Promise.all([page.waitForResponse(/history.seconds=60$/), press("1 min")]);
    await page.locator('path.series-1[d*="L"]').first().waitFor({ state: "attached" });
    await inspect("charts");
    await follow("Overview");
  });

  describe("clients", clientTests);

  it("fires the server-down alert and exports the same gap", async () => {
    const alert = await until("the alert", async () => (await query(SERVER_DOWN))[0]);
    assert.equal(alert.metric.server, killed);
    const failover = await until(
      "the failover",
      async () => (await query("leasefs_failover_seconds_max > 0"))[0],
    );
    assert.ok(Math.abs(Number(failover.value[1]) - gapSeconds) < 0.01, failover.value[1]);
  });

  it("has data for every alert rule and dashboard query", async () => {
    const rules = readFileSync(`${dist}/conf/monitoring/alerts.yml`, "utf8");
    /** @type {{ panels: { targets: { expr: string }[] }[] }} */
    const { panels } = JSON.parse(
      readFileSync(`${dist}/conf/monitoring/grafana-dashboard.json`, "utf8"),
    );
    const queries = panels
      .flatMap(({ targets }) => targets)
      .map(({ expr }) => expr.replaceAll("$job", "leasefs").replaceAll("$__rate_interval", "5m"));
    const empty = [];
    for (const expression of [...queries, ...(rules.match(/(leasefs|jvm)_\w+/g) ?? [])]) {
      if ((await query(expression)).length === 0) empty.push(expression);
    }
    // This cluster has no certificates. SecureClusterTest and ClientCertificatesTest check these.
    assert.deepEqual(empty, [
      "leasefs_tls_certificate_expiry_seconds",
      "leasefs_tls_client_certificate_expiry_seconds",
    ]);
  });

  it("shows a writer moving to a new chunk when its primary freezes", async () => {
    await page.getByRole("checkbox").check();
    await press("Start sample writer");
    const [frozen] = await shown(/(\w+) is the primary/);
    await press("Freeze primary");
    const [successor] = await shown(/(\w+) continued in a new chunk/);
    assert.notEqual(successor, frozen);
    process.kill(Number(cluster.chunkservers.find(({ name }) => name === frozen)?.pid), "SIGCONT");
  });

  it("leads from a dead leader to a follower, which takes over", async () => {
    leader = await until("a leader", findLeader);
    const follower = /** @type {typeof leader} */ (cluster.masters.find((one) => one !== leader));
    await page.goto(`${useOrigin(`http://${follower.admin}`)}/`);
    await shown(/continued in a new chunk/);
    await page.goto(`${useOrigin(`http://${leader.admin}`)}/`);
    await shown(/continued in a new chunk/);
    process.kill(leader.pid, "SIGKILL");
    const survivor = page.getByRole("alert").locator(`a[href*="//${follower.admin}/"]`);
    await survivor.waitFor();
    await page.screenshot({ path: "target/screenshots/master-lost.png" });
    useOrigin(`http://${follower.admin}`);
    await survivor.click();
    await page.waitForURL(`${origin}/**`);
    await shown(/^unreachable$/);
    await page.locator("main:not(.outdated)").getByRole("cell", { name: "leader" }).waitFor();
    await shown(/master\d started serving/);
    await page.getByRole("row", { name: new RegExp(`${killed} .* over .* unknown`) }).waitFor();
  });

  it("asks for a login when the master wants one", async () => {
    await page.route("**/console/*", (route) => route.fulfill({ status: 401 }));
    await shown(/and open the link that it prints/);
    await page.screenshot({ path: "target/screenshots/login.png" });
    await page.unrouteAll();
    await page.reload();
    await shown(/Chunk leases/);
  });

  it("shows both sides of a mirror, in its card and in the gauges", async () => {
    await leasefs("mkdir", "/site-a");
    await leasefs("mirror", "run", "/site-a", "/site-b", "--once", "--max-lag", "1h");
    await page.goto(origin);
    const mirrors = page.getByRole("region", { name: "Mirrors" });
    await mirrors.getByRole("row", { name: /site-a source \/site-b in cluster/ }).waitFor();
    await mirrors.getByRole("row", { name: /site-b standby \/site-a in cluster/ }).waitFor();
    await mirrors.getByRole("progressbar", { name: "Time left" }).nth(1).waitFor();
    assert.doesNotMatch(await mirrors.innerText(), /NaN|undefined|first copy/);

    const sidesByCondition = {
      "round == 1": "source,standby",
      "writable == 1": "source",
      "writable == 0": "standby",
      "lag_seconds > 0 < 300": "source,standby",
      "report_age_seconds > 0 < 300": "source,standby",
      "remaining_bytes == 0": "source,standby",
      "lease_seconds == 3600": "source,standby",
      "lease_remaining_seconds > 3000 < 4000": "source,standby",
    };
    for (const [condition, sides] of Object.entries(sidesByCondition)) {
      await until(`${sides} with ${condition}`, async () => {
        const found = (await query(`leasefs_mirror_${condition}`)).map(({ metric }) => metric.side);
        return found.sort().join() === sides;
      });
    }
  });

  it("fits a phone, and says when the master is gone", async () => {
    await page.setViewportSize({ width: 390, height: 800 });
    await page.screenshot({ path: "target/screenshots/phone.png", fullPage: true });
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390);
    await leasefs("mini", "stop");
    await shown(/This page is out of date/);
  });

  it("used no other origin and had no script error", () => assert.deepEqual(problems, []));
});
