/** The page's state, and how it is loaded. */
/** @import { Activity, CacheHolder, Dialog, Master, Overview, Pages, Preview, Session, Upload } from "./types.js" */
import { get, messageOf, post, send } from "./api.js";

/** A master that is paused or cut off must not look current for longer than this. */
const POLL_TIMEOUT_MILLIS = 15_000;
const MAX_SERVERS = 50;

export const state = {
  /** @type {Session | undefined} */
  session: undefined,
  /** @type {Overview | undefined} */
  overview: undefined,
  /** What the current view shows, under that view's name. @type {Partial<Pages>} */
  page: {},
  /** @type {Preview | undefined} */
  preview: undefined,
  /** The last list that was received. @type {Master[]} */
  masters: [],
  /** @type {CacheHolder[]} */
  cacheHolders: [],
  /** The busiest clients. @type {Activity | undefined} */
  activity: undefined,
  /** @type {Upload[]} */
  uploads: [],
  /** @type {Dialog | undefined} */
  dialog: undefined,
  /** The value of performance.now() when the overview arrived. */
  receivedAt: 0,
  /** The most under-replicated chunks since there were none. */
  repairPeak: 0,
  loginNeeded: false,
  loginError: "",
  overviewError: "",
  pageError: "",
  actionError: "",
  cacheError: "",
  activityError: "",
  /** The result of the last change to a file. */
  notice: "",
  /** The server that this page killed last. */
  killed: "",
  acting: false,
  paused: false,
  newChunk: false,
  seconds: 30,
  chartSeconds: 300,
  eventFilter: "",
  serverFilter: "",
  /** The text in the name filter, which reaches the address after a delay. */
  nameFilter: "",
};

export const changes = new EventTarget();

/** @param {Partial<typeof state>} values */
export function update(values) {
  Object.assign(state, values);
  changes.dispatchEvent(new Event("change"));
}

/** The parameters after the # of the address. */
export const route = () => Object.fromEntries(new URLSearchParams(location.hash.slice(1)));

/** Leaves out empty parameters. @param {Record<string, string | undefined>} parameters */
export const link = (parameters) =>
  `#${new URLSearchParams(Object.entries(parameters).flatMap(([name, value]) => (value ? [[name, value]] : [])))}`;

/** The request of each view other than the overview. @type {Record<keyof Pages, (route: Record<string, string>) => Record<string, unknown>>} */
const REQUESTS = {
  files: ({ files, cursor, filter, sort }) => ({ path: files ?? "/", cursor, filter, sort }),
  trash: ({ cursor, filter }) => ({ cursor, filter }),
  versions: ({ versions, cursor }) => ({ path: versions, cursor }),
  space: ({ space }) => ({ path: space }),
  problems: ({ cursor }) => ({ cursor }),
  snapshots: ({ snapshots, cursor }) => ({ path: snapshots, cursor }),
  diff: ({ diff, from, to, cursor }) => ({ path: diff, from, to, cursor }),
  clients: ({ cursor, filter, all }) => ({ cursor, filter, all }),
  client: ({ client }) => ({ id: client }),
  history: () => ({ seconds: state.chartSeconds }),
};

/** The view that the address names. Users have no overview and start with the files. */
export function view() {
  const names = /** @type {(keyof Pages)[]} */ (Object.keys(REQUESTS));
  return (
    names.find((name) => route()[name]) ?? (state.session?.admin === false ? "files" : "overview")
  );
}

export const mayChange = () => state.session?.access === "WRITE";
export const mayRead = () => mayChange() || state.session?.access === "READ";

/** @type {(action: "login" | "logout", code?: string) => Promise<void>} */
export async function authenticate(action, code) {
  const loginError = await send(`auth/${action}`, { method: "POST", body: code }).then(
    () => "",
    messageOf,
  );
  update({
    loginError,
    loginNeeded: false,
    session: undefined,
    overview: undefined,
    activity: undefined,
    page: {},
  });
}

/** @param {Overview} overview */
function received(overview) {
  const waiting = overview.status.underReplicated;
  const repairPeak = waiting && Math.max(waiting, state.repairPeak);
  return { overview, receivedAt: performance.now(), repairPeak };
}

let latestRefresh = 0;
let latestLoad = 0;
let latestActivity = 0;

/** Loads the state of the cluster. Answers to an earlier call are dropped. */
export async function refresh() {
  const id = ++latestRefresh;
  const options = { signal: AbortSignal.timeout(POLL_TIMEOUT_MILLIS) };
  /** @type {Partial<typeof state>} */
  const values = { overviewError: "" };
  try {
    // After an error, the master may have been restarted with other settings.
    if (!state.session || state.overviewError) values.session = await get("session", {}, options);
    values.masters = await get("masters", {}, options);
    if ((values.session ?? state.session)?.admin) {
      const parameters = {
        seconds: state.seconds,
        path: route().leases,
        client: route().client,
        nodeFilter: state.serverFilter,
        nodeLimit: MAX_SERVERS,
      };
      Object.assign(values, received(await get("overview", parameters, options)));
    }
  } catch (error) {
    values.overviewError = messageOf(error);
    if (Object(error).status === 401) {
      Object.assign(values, {
        loginNeeded: true,
        session: undefined,
        overview: undefined,
        activity: undefined,
        page: {},
      });
    }
  }
  if (id === latestRefresh) update(values);
}

/** Loads what the current view shows. Answers to an earlier call are dropped. */
export async function loadPage() {
  const id = ++latestLoad;
  const name = view();
  if (name === "overview") return;
  const parameters = REQUESTS[name](route());
  const load = async () => {
    let page = await get(name, parameters);
    // On a large cluster, the report on space takes several requests.
    while (name === "space" && page.next) {
      if (id !== latestLoad || view() !== name) return undefined;
      page = await get(name, { ...parameters, cursor: page.next });
    }
    return page;
  };
  const values = await load().then(
    (page) => ({ page: { [name]: page }, pageError: "" }),
    (error) => ({ page: {}, pageError: messageOf(error) }),
  );
  if (id === latestLoad) update(values);
}

/** Polled apart from the list of clients, whose filter can take many requests to the leader. */
export async function loadActivity() {
  const id = ++latestActivity;
  const values = await get("activity", { sort: route().sort }).then(
    (activity) => ({ activity, activityError: "" }),
    (error) => ({ activity: undefined, activityError: messageOf(error) }),
  );
  if (id === latestActivity) update(values);
}

/** @param {"start" | "stop" | "kill" | "freeze"} name */
export async function act(name) {
  update({ acting: true, actionError: "", paused: false });
  try {
    const target = await post("action", { name, newChunk: Number(state.newChunk) });
    if (name === "start") location.hash = link({ leases: target });
    if (name === "kill") update({ killed: target });
    await refresh();
  } catch (error) {
    update({ actionError: messageOf(error) });
  }
  update({ acting: false });
}

/**
 * Changes a file or directory, and reloads the view. Returns whether it succeeded.
 * @type {(parameters: Record<string, string>, notice: string) => Promise<boolean>}
 */
export async function change(parameters, notice) {
  update({ acting: true, actionError: "", notice: "" });
  const actionError = await post("change", parameters).then(() => "", messageOf);
  await loadPage();
  update({ acting: false, actionError, notice: actionError ? "" : notice });
  return !actionError;
}

/** Not polled, because the master visits every cache lease to answer. */
export async function loadCacheHolders() {
  await get("cache").then(
    (cacheHolders) => update({ cacheHolders, cacheError: "" }),
    (error) => update({ cacheError: error.message }),
  );
}
