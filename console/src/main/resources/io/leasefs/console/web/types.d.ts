// The JSON of Overview.java and FileBrowser.java. Times are milliseconds on the master's clock.

export interface Overview {
  now: number;
  ttlMillis: number;
  heartbeatMillis: number;
  allowFaults: boolean;
  /** Who is logged in; absent without TLS. */
  user?: string;
  status: Status;
  nodes: Server[];
  lanes: Lane[];
  renewals: Record<string, number[]>;
  events: { millis: number; kind: string; text: string }[];
  writer?: Writer;
  locks: Lock[];
  rebalance: Rebalance;
}

export interface Status {
  clusterId: string;
  version: string;
  leader: string;
  term: number;
  reportsIn: boolean;
  nodesLive: number;
  nodesSilent: number;
  nodesDead: number;
  usedBytes: number;
  totalBytes: number;
  files: number;
  folders: number;
  chunks: number;
  replicas: number;
  underReplicated: number;
  stale: number;
  damaged: number;
  unavailable: number;
  leasesHeld: number;
}

export interface Server {
  server: string;
  state: "LIVE" | "SILENT" | "DRAINING" | "DRAINED" | "DEAD";
  address: string;
  rack: string;
  silentNanos: number;
  leases: number;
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

export interface FileStatus {
  path: string;
  folder: boolean;
  lengthBytes: number;
  replication: number;
  durability: string;
  modifiedMillis: number;
  lengthIncomplete: boolean;
  openWriters: number;
  chunkCount: number;
}

export interface FilePage {
  status: FileStatus;
  entries: FileStatus[];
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
  term: number;
  appliedIndex: number;
  lagEntries: number;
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
}
