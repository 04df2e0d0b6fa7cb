/** The page's state, and all requests to the master. */
/** @import { CacheHolder, FilePage, Master, Overview } from "./types.js" */

const TIMEOUT_MILLIS = 15_000;

export const state = {
  /** @type {Overview | undefined} */
  overview: undefined,
  /** @type {FilePage | undefined} */
  files: undefined,
  /** @type {Master[]} */
  masters: [],
  /** @type {CacheHolder[]} */
  cacheHolders: [],
  /** The value of performance.now() when the overview arrived. */
  receivedAt: 0,
  /** The most under-replicated chunks since there were none. */
  repairPeak: 0,
  loginNeeded: false,
  loginError: "",
  overviewError: "",
  filesError: "",
  actionError: "",
  cacheError: "",
  /** The server that this page killed last. */
  killed: "",
  acting: false,
  paused: false,
  newChunk: false,
  seconds: 30,
  eventFilter: "",
};

export const changes = new EventTarget();

/** @param {Partial<typeof state>} values */
export function update(values) {
  Object.assign(state, values);
  changes.dispatchEvent(new Event("change"));
}

/** The parameters after the # of the address: files and cursor, or leases. */
export const route = () => Object.fromEntries(new URLSearchParams(location.hash.slice(1)));

/** @param {Record<string, string>} parameters */
export const link = (parameters) => `#${new URLSearchParams(parameters)}`;

/** @type {(page: string, parameters: Record<string, unknown>, method?: string) => Promise<any>} */
async function request(page, parameters, method = "GET") {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) {
    if (value !== undefined) query.set(name, String(value));
  }
  const signal = AbortSignal.timeout(TIMEOUT_MILLIS);
  const response = await fetch(`console/${page}?${query}`, { method, signal }).catch(() => {
    throw new Error("the master is not answering");
  });
  if (response.status === 401) update({ loginNeeded: true, overview: undefined });
  if (!response.ok) throw new Error((await response.text()).trim());
  return response.json();
}

/** @type {(action: "login" | "logout", code?: string) => Promise<void>} */
export async function authenticate(action, code) {
  const signal = AbortSignal.timeout(TIMEOUT_MILLIS);
  const loginError = await fetch(`auth/${action}`, { method: "POST", body: code, signal }).then(
    (response) => response.text(),
    () => "the master is not answering",
  );
  update({ loginError, loginNeeded: false });
}

/** @param {Overview} overview */
function received(overview) {
  const waiting = overview.status.underReplicated;
  const repairPeak = waiting && Math.max(waiting, state.repairPeak);
  return { overview, overviewError: "", receivedAt: performance.now(), repairPeak };
}

let latestRefresh = 0;

/** Loads what the current view shows. Answers to an earlier call are dropped. */
export async function refresh() {
  const id = ++latestRefresh;
  const { files: path, cursor, leases } = route();
  const [masters, overview, listing] = await Promise.all([
    request("masters", {}).catch(() => state.masters),
    request("overview", { seconds: state.seconds, path: leases }).then(received, (error) => ({
      overviewError: error.message,
    })),
    path
      ? request("files", { path, cursor }).then(
          (files) => ({ files, filesError: "" }),
          (error) => ({ files: undefined, filesError: error.message }),
        )
      : {},
  ]);
  if (id === latestRefresh) update({ masters, ...overview, ...listing });
}

/** @param {"start" | "stop" | "kill" | "freeze"} name */
export async function act(name) {
  update({ acting: true, actionError: "", paused: false });
  try {
    const target = await request("action", { name, newChunk: Number(state.newChunk) }, "POST");
    if (name === "start") location.hash = link({ leases: target });
    if (name === "kill") update({ killed: target });
    await refresh();
  } catch (error) {
    update({ actionError: /** @type {Error} */ (error).message });
  }
  update({ acting: false });
}

/** Not polled, because the master visits every cache lease to answer. */
export async function loadCacheHolders() {
  await request("cache", {}).then(
    (cacheHolders) => update({ cacheHolders, cacheError: "" }),
    (error) => update({ cacheError: error.message }),
  );
}
