/** Starts and stops the processes of the end-to-end tests. All of them listen on loopback. */
/** @import { ChildProcess } from "node:child_process" */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

export const TIMEOUT_MILLIS = 120_000;
export const dist = process.env.LEASEFS_DIST;
export const directory = mkdtempSync(`${tmpdir()}/leasefs-console-`);

const env = {
  ...process.env,
  XDG_CONFIG_HOME: directory,
  // The servers are too short-lived to gain from the optimizing compiler.
  JAVA_TOOL_OPTIONS: "-XX:TieredStopAtLevel=1",
  LEASEFS_MASTER: undefined,
  LEASEFS_CONTEXT: undefined,
};
/** @type {ChildProcess[]} */
const children = [];

/** @type {(program: string, ...args: string[]) => Promise<string>} */
export const run = async (program, ...args) =>
  (await promisify(execFile)(program, args, { env, timeout: TIMEOUT_MILLIS })).stdout;

/** @param {string[]} args */
export const leasefs = (...args) => run(`${dist}/bin/leasefs`, ...args);

/**
 * Starts a command that reads its standard input, as this account of the operating system.
 * @type {(account: string, ...args: string[]) => import("node:child_process").ChildProcessByStdio<import("node:stream").Writable, null, null>}
 */
export function leasefsWithInput(account, ...args) {
  const JAVA_TOOL_OPTIONS = `${env.JAVA_TOOL_OPTIONS} -Duser.name=${account}`;
  const child = spawn(`${dist}/bin/leasefs`, args, {
    env: { ...env, JAVA_TOOL_OPTIONS },
    stdio: ["pipe", "ignore", "inherit"],
  });
  children.push(child);
  return child;
}

/**
 * Polls until the probe returns something truthy.
 * @type {<T>(what: string, probe: () => T | Promise<T>) => Promise<NonNullable<T>>}
 */
export async function until(what, probe) {
  const deadline = Date.now() + TIMEOUT_MILLIS;
  while (Date.now() < deadline) {
    const result = await probe();
    if (result) return result;
    await sleep(250);
  }
  throw new Error(`timed out waiting for ${what}`);
}

/**
 * Starts a server and returns the first group of `ready` in its output.
 * @type {(program: string, args: string[], ready: RegExp) => Promise<string>}
 */
export function start(program, args, ready) {
  const child = spawn(program, args, { env });
  children.push(child);
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => (output += data));
  return until(`${program} to start`, () => {
    if (child.exitCode !== null) throw new Error(`${program} exited:\n${output}`);
    return ready.exec(output)?.[1];
  });
}

/** @typedef {{ name: string, address: string, admin: string, pid: number }} Server */
/** @typedef {{ masters: Server[], chunkservers: Server[] }} Cluster */

/** @returns {Promise<Cluster>} */
export async function startCluster() {
  const args = [
    "mini",
    "--json",
    "--masters=3",
    "--chunk-size=1MiB",
    "--data",
    `${directory}/cluster`,
  ];
  return JSON.parse(await start(`${dist}/bin/leasefs`, args, /^(\{.*"ready".*\})$/m));
}

/**
 * Starts Prometheus with the shipped rules. Returns a function that evaluates a query.
 * @param {string[]} targets
 * @returns {Promise<(query: string) => Promise<{ metric: Record<string, string>, value: [number, string] }[]>>}
 */
export async function startPrometheus(targets) {
  const config = {
    global: { scrape_interval: "2s", evaluation_interval: "2s" },
    rule_files: [`${dist}/conf/monitoring/alerts.yml`],
    scrape_configs: [{ job_name: "leasefs", static_configs: [{ targets }] }],
  };
  writeFileSync(`${directory}/prometheus.yml`, JSON.stringify(config));
  const args = [
    `--config.file=${directory}/prometheus.yml`,
    `--storage.tsdb.path=${directory}/tsdb`,
    "--web.listen-address=127.0.0.1:0",
  ];
  const address = await start("prometheus", args, /"Listening on".* address=(\S+)/);
  await until("Prometheus", async () => (await fetch(`http://${address}/-/ready`)).ok);
  return async (query) => {
    const response = await fetch(
      `http://${address}/api/v1/query?${new URLSearchParams({ query })}`,
    );
    if (!response.ok) throw new Error(`${query}: ${await response.text()}`);
    return (await response.json()).data.result;
  };
}

export async function stopAll() {
  for (const child of children.reverse()) {
    if (child.kill()) await once(child, "exit");
  }
  rmSync(directory, { recursive: true, force: true });
}
