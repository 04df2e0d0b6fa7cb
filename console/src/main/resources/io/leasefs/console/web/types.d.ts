// The JSON of the routes in Console.java. Times are milliseconds on the master's clock.

export interface Overview {
  now: number;
  ttlMillis: number;
  heartbeatMillis: number;
  allowFaults: boolean;
  health: {
    state: "HEALTHY" | "DEGRADED" | "STARTING" | "DAMAGED";
    problems: { kind: string; subject: string; cause: string; command: string }[];
  };
  status: Status;
  nodes: Server[];
  matchingNodes: number;
  holders: Server[];
  lanes: Lane[];
  clientLanes: ClientLane[];
  renewals: Record<string, number[]>;
  events: { millis: number; kind: string; text: string }[];
  writer?: Writer;
  locks: Lock[];
  rebalance: Rebalance;
  mirrors: Mirror[];
  space?: Space;
}

export interface Session {
  /** The master that serves this page. */
  master: string;
  /** Who is logged in; absent without TLS. */
  user?: string;
  admin: boolean;
  access: "LIST" | "READ" | "WRITE";
}

/** The views other than the overview. Each has a route of the same name. */
export interface Pages {
  files: FilePage;
  trash: TrashPage;
  versions: Paged<Version>;
  problems: Problems;
  history: History;
  snapshots: Paged<Snapshot> & { problems: string[] };
  space: { report: SpaceReport; partial: boolean };
  clients: Paged<Client>;
  client: ClientDetails;
  diff: { names: string[]; differences: Paged<Difference> };
}

export interface Paged<T> {
  entries: T[];
  next?: string;
  partial: boolean;
}

export interface Mirror {
  state: {
    directory: string;
    peer: { clusterId: string; directory: string };
    role: "SOURCE" | "FROZEN" | "STANDBY" | "PROMOTING";
    lastRound?: { number: number };
    leaseNanos: number;
    restored: boolean;
  };
  writable: boolean;
  remainingNanos: number;
  lagMillis: number;
  report?: { bytesLeft: number; error: string };
  silentNanos: number;
}

export interface Snapshot {
  directory: string;
  name: string;
  createdMillis: number;
  files: number;
  lengthBytes: number;
  storedBytes: number;
  lockedMillis: number;
}

export interface Difference {
  kind: "CREATED" | "DELETED" | "MODIFIED";
  path: string;
  directory: boolean;
}

export interface Space {
  lengthBytes: number;
  replicaBytes: number;
  lengthIncomplete: boolean;
  freeBytes: number;
  totalBytes: number;
  unmeasured: number;
}

export interface Point {
  millis: number;
  space: Space;
  rates?: { write: number; read: number; copy: number };
}

export interface History {
  now: number;
  stepMillis: number;
  points: Point[];
}

export interface Problems {
  findings: {
    path: string;
    chunk?: string;
    severity: "PENDING" | "DAMAGED" | "UNAVAILABLE";
    what: string;
  }[];
  next?: string;
}

export interface Share {
  stored: { files: number; snapshots: number; trash: number; open: number };
  freed: { files: number; snapshots: number; trash: number; all: number };
}

export interface SpaceReport {
  path: string;
  total: Share;
  directories: { name: string; share: Share }[];
  owners: { name: string; share: Share }[];
  disks?: {
    overhead: { description: string; bytes: number }[];
    accountedBytes: number;
    measuredBytes: number;
    otherBytes: number;
  };
  warnings: string[];
}

export interface Version {
  id: string;
  source: "CURRENT" | "TRASH" | "SNAPSHOT" | "OLD_VERSION";
  folder: boolean;
  lengthBytes: number;
  modifiedMillis: number;
  untilMillis?: number;
  path: string;
}

export interface RestoreOutcome {
  restored: number;
  trashed: number;
  versioned: boolean;
  problems: { path: string; reason: string }[];
  problemCount: number;
}

export interface TrashPage {
  entries: {
    path: string;
    id: string;
    folder: boolean;
    deletedMillis: number;
    lengthBytes: number;
  }[];
  next?: string;
  partial: boolean;
}

export interface Status {
  clusterId: string;
  version: string;
  featureLevel: { number: number };
  leader: string;
  term: number;
  reportsIn: boolean;
  nodesLive: number;
  nodesSilent: number;
  nodesDraining: number;
  nodesDead: number;
  tolerance?: { servers: number; racks: number };
  canFinalize: boolean;
  stripesWithoutRoom: number;
  disks: { failed: number; unresponsive: number };
  files: number;
  folders: number;
  chunks: number;
  replicas: number;
  underReplicated: number;
  misplaced: { chunks: number; stripes: number };
  stale: number;
  damaged: number;
  unavailable: number;
  leasesHeld: number;
  erasure: {
    stripes: number;
    degradedStripes: number;
    dataBytes: number;
    parityBytes: number;
    waitingBytes: number;
  };
}

export interface Server {
  server: string;
  state: "LIVE" | "SILENT" | "DRAINING" | "DRAINED" | "DEAD";
  address: string;
  rack: string;
  release: { version: string; maxLevel: { number: number } };
  silentNanos: number;
  maintenanceLeftNanos: number;
  slow: boolean;
  leases: number;
  diskReports: {
    totalBytes: number;
    details: { path: string; unresponsive: boolean; scrubbed: boolean; scrubAgeSeconds: number };
  }[];
  replicas: number;
  freeBytes: number;
  totalBytes: number;
}

export interface Lane {
  path: string;
  bars: Bar[];
  gaps: Gap[];
}

export interface Bar {
  chunk: string;
  holder: string;
  version: number;
  from: number;
  to?: number;
  how: string;
  lost?: number;
  revoked?: { millis: number; operation: string; path: string };
  expiry?: { holder: number; master: number };
}

export interface Gap {
  from: number;
  to?: number;
  before: string;
  after?: string;
  sameChunk: boolean;
  failure: boolean;
}

export interface Writer {
  path: string;
  state: "WRITING" | "VERIFIED" | "FAILED";
  records: number;
  first: number;
  last: number;
  pauses: { from: number; to: number }[];
  failure: string;
}

export interface Quota {
  path: string;
  maxBytes: number;
  usedBytes: number;
  maxFiles: number;
  usedFiles: number;
}

export interface Entry {
  path: string;
  folder: boolean;
  lengthBytes: number;
  replication: number;
  durability: string;
  modifiedMillis: number;
  lengthIncomplete: boolean;
  openWriters: number;
  chunkCount: number;
  linkTarget?: string;
  mode: string;
  acl?: string;
  owner: string;
  group: string;
  totals?: { files: number; lengthBytes: number; lengthIncomplete: boolean };
  quota?: Quota;
}

export interface FilePage {
  status: Entry;
  entries: Entry[];
  quotas: Quota[];
  partial: boolean;
  versioned: boolean;
  chunks: {
    index: number;
    handle: string;
    version: number;
    sealedBytes?: number;
    replicas: Record<string, string>;
  }[];
  next?: string;
}

export interface Master {
  id: string;
  state: "LEADER" | "FOLLOWER" | "JOINING" | "UNREACHABLE";
  address?: string;
  adminAddress?: string;
  term: number;
  appliedIndex: number;
  lagEntries: number;
  stuck: boolean;
  backups: { intervalMillis: number; newestMillis: number };
}

export interface Rebalance {
  state: string;
  dryRun: boolean;
  movedReplicas: number;
  movedBytes: number;
  remainingBytes: number;
}

export interface Lock {
  name: string;
  owner: string;
  value: string;
  token: number | string;
  waiters: number;
  ttlNanos: number;
  remainingNanos: number;
}

export interface CacheHolder {
  client: string;
  name: string;
  leases: number;
  revoked: number;
  inherited: boolean;
  delegates: boolean;
}

export interface ClientLane {
  kind: "DELEGATION" | "LOCK" | "CACHE";
  name: string;
  bars: {
    holder: string;
    client?: string;
    from: number;
    recalled?: number;
    to?: number;
    expired: boolean;
  }[];
}

/** An unknown text is empty. Nothing verifies `description` and `sessionName`. */
export interface Client {
  client: string;
  state: string;
  description: {
    host: string;
    pid: number | string;
    user: string;
    program: string;
    detail: string;
    release: string;
    ageMillis: number;
  };
  sessionName: string;
  identity: string;
  address: string;
  silentMillis: number;
  openFiles: number;
  locks: number;
  delegations: number;
  cacheLeases: number;
  heldFiles: number;
}

export interface ClientDetails {
  status: Client;
  holdings: {
    kind:
      "WRITER" | "EXCLUSIVE_WRITER" | "DELEGATION" | "FILE_LOCK" | "LOCK" | "PUT" | "REPORTED_OPEN";
    name: string;
  }[];
  activity: Activity;
  masterWait?: Wait;
}

/** Rates per second, except in a client's `total`. */
export interface Load {
  operations: number;
  readBytes: number;
  writtenBytes: number;
  nanos: number;
}

export interface Wait {
  calls: number | string;
  nanos: number | string;
}

export interface Activity {
  activeClients: number;
  unreportedClients: number;
  total: Load;
  clients: {
    client: string;
    user: string;
    status?: Client;
    requests: Load;
    reported?: { load: Load; total: Load; directory?: string };
  }[];
  users: { user: string; account?: string; clients: number; load: Load }[];
  directories: { directory: string; load: Load }[];
  accessKeys: { accessKey: string; user: string; load: Load }[];
  timeSpent?: {
    spanNanos: number;
    recalls: Wait;
    reported?: { locks: Wait; chunkServers: Record<string, Wait> };
  };
}

// The rest exists only in the browser.

/** A binary file has none of the optional fields. */
export interface Preview {
  path: string;
  image?: boolean;
  text?: string;
  cut?: boolean;
  error?: string;
}

export interface Upload {
  path: string;
  file: File;
  sent: number;
  state: "waiting" | "sending" | "stored" | "cancelled" | "failed";
  error?: string;
  cancel: AbortController;
}

export interface Dialog {
  title: string;
  text?: string;
  /** The label of a text input, which takes a name or, if its first value is one, a path. */
  input?: string;
  value?: string;
  action: string;
  answer: (text: string | undefined) => void;
}
