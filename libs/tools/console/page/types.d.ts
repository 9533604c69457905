// The questions of the page and their answers, as src/console.cc gives them. Keys and prefixes are escaped as
// src/readable.h says. Sizes are in bytes.

/// <reference types="d3" />

/** What the page uses of jsdiff */
declare const Diff: {
  diffArrays<T>(
    a: T[],
    b: T[],
    options: { comparator: (one: T, other: T) => boolean },
  ): { value: T[]; added?: boolean; removed?: boolean }[];
};

/** The parameters of a question or an address. One that is empty or undefined is left out. */
type Params = Record<string, string | number | undefined>;
type Child = Node | string | false | null | undefined | Child[];
type Tone = "good" | "warn" | "bad" | "plain";

interface Answers {
  about: About;
  cluster: Cluster;
  /** force: also if that takes long. If the keys are kept, the answer has the cluster's revision and theirs. */
  refresh: { revision?: number; shown?: number };
  /** The following questions have `source`, the position in About.sources. */
  start: Start;
  database: Database;
  check: Check;
  /** prefix, user, deletions, since and until in milliseconds, and end: the number of the newest change to show */
  history: WalHistory;
  /** prefix, search, rev, skip, and list: "deleted" or "changes" */
  keys: KeyList;
  /** key, at, against */
  key: KeyStory;
  /** id */
  lease: { ended?: boolean; granted?: number; remaining?: number };
  /** by: "resource", "namespace" or "prefix"; prefix, namespace */
  space: Space;
  log: Log;
  /** segment and offset, or index; bare: without contents */
  frames: Frames;
  partings: { pairs: Parting[] };
}
type Ask = <What extends keyof Answers>(what: What, parameters?: Params) => Promise<Answers[What]>;

/** A view fills an element, and returns the function that shows an address in it. */
type View = (root: HTMLElement, about: About) => (address: Record<string, string>) => void;

interface About {
  live: boolean;
  prefix: string;
  time: number;
  sources: { name: string; database: boolean; log: boolean; archive: boolean }[];
}

interface Finding {
  what: string;
  commands: string[];
  runbook?: string;
}

/** `etcdppctl status -w json` */
interface Status {
  cluster: string;
  members: Member[];
  problems: Finding[];
  notes?: string[];
}
interface Member {
  name: string;
  id: string;
  endpoint: string;
  role: string;
  error?: string;
  program?: string;
  release?: string;
  status?: {
    version?: string;
    leader?: number;
    raftTerm?: number;
    dbSize?: number;
    dbSizeInUse?: number;
    dbSizeQuota?: number;
    errors?: string[];
  };
}
/** `etcdppctl top -w json`, and the milliseconds since 1970 */
interface Reading {
  time: number;
  /** Nothing was measured for a while before this reading. */
  afterPause: boolean;
  revision: number;
  seconds: number;
  revisionsPerSecond: number;
  members: MemberReading[];
  slowestRequests: { kind: string; member: string; meanMilliseconds: number; requestsPerSecond: number }[];
  notes: string[];
  /** Only the last reading has it, and only if a member has told its clients. */
  usage: Usage | null;
}
interface Usage extends Record<"reads" | "writes" | "events" | "watchers", PrefixUsage[]> {
  seconds: number;
  clients: ClientUsage[];
  holders: ClientUsage[];
}
type ClientName = Record<"address" | "user" | "agent" | "member", string>;
type ClientRate = `${"calls" | "bytesIn" | "bytesOut" | "keysRead" | "writes" | "events" | "refused"}PerSecond`;
type ClientCounter = ClientRate | "waiting" | "watchers" | "leases";
type ClientUsage = ClientName & Record<ClientCounter, number>;
type Traffic = Partial<Record<"perSecond" | "bytesPerSecond" | "watchers", number>>;
interface PrefixUsage extends Traffic {
  prefix: string;
  clients: (ClientName & Traffic)[];
}
interface MemberReading {
  id: string;
  behind?: number;
  requestsPerSecond?: number;
  failedPerSecond?: number;
  syncMilliseconds?: number;
}
interface Cluster {
  status: Status;
  /** Without `examined`, this is `status`. */
  findings: Status;
  examined: boolean;
  readings: Reading[];
}
interface Series {
  name: string;
  colour: string;
  value: (reading: Reading, previous?: Reading) => number | undefined;
}

/** inspect::StartVerdict. The headline is empty if there is nothing to say. */
interface Start {
  tone: Tone;
  headline: string;
  remarks: Finding[];
}
/** `mvccdump meta` and `members` */
interface Database {
  meta: {
    format: string;
    file_size: number;
    revision: number;
    consistent_index?: number;
    term?: number;
    cluster_version?: string;
    scheduled_compact_revision?: number;
    rows: Record<string, number>;
  };
  members: { id?: string; state: string; name?: string; is_learner?: boolean }[];
  alarm?: Finding;
}
/** `mvccdump verify` */
interface Check {
  verdict: string;
  problems: number;
  pages: number;
  rows: number;
  listed: { where: string; problem: string }[];
  commands: string[];
}

interface Store {
  newest: number;
  compacted: number;
  caveats: Finding[];
}
interface KeyList extends Store {
  revision: number;
  keys: number;
  /** The number of all rows, of those before this page, and of those on a full page */
  total: number;
  skip: number;
  page: number;
  rows: KeyRow[];
  /** For the deleted keys: the newest prefixes that were deleted whole. Their rows have no commands. */
  prefixes: Finding[];
}
interface KeyRow {
  name: string;
  bytes: number;
  revision: number;
  /** Only a folder has this. */
  keys?: number;
  deleted?: boolean;
  command?: string;
}
interface KeyStory {
  key: string;
  /** The revision of the change that is shown, of the key's last change, and of the store */
  chosen: number;
  last: number;
  newest: number;
  deleted: boolean;
  /** `changes` has only those around the chosen one. */
  count: number;
  changes: KeyChange[];
  command: string;
  value?: {
    revision: number;
    created: number;
    version: number;
    bytes: number;
    yaml: boolean;
    text: string;
    lease?: string;
  };
  difference?: { against: number; from: number; to: number; fields: ChangedField[] };
}
interface KeyChange {
  revision: number;
  deleted: boolean;
  generation: number;
}
interface ChangedField {
  field: string;
  before?: string;
  after?: string;
}

interface Space extends Store {
  by: string;
  kubernetes: boolean;
  compaction: string;
  whole: Part;
}
interface Part {
  name: string;
  bytes: number;
  live: number;
  keys: number;
  deleted: number;
  revisions: number;
  parts?: Part[];
  /** A part is a group that another question opens, or a key, or the sum of so many small ones. */
  opens?: Params;
  key?: string;
  others?: number;
}

type Place = { segment: number; offset: number };
type Mark = Place & { index: number; what: string };
type Run = Place & { end: number; term: number; first: number; last: number };
interface Log {
  verdict: string;
  text: string;
  commands: string[];
  decided: Place;
  member?: string;
  cluster?: string;
  frames: number;
  broken: number;
  first: number;
  last: number;
  commit: number;
  segments: { name: string; size: number; used: number }[];
  runs: Run[];
  snapshots: Mark[];
  damage: Mark[];
}
interface NamedLog {
  source: number;
  name: string;
  log: Log;
}
interface Parting {
  a: number;
  b: number;
  parts?: number;
  texts: string[];
}
interface WalHistory {
  rows: WalChange[];
  total: number;
  pageSize: number;
  notes: string[];
}
interface WalChange {
  key: string;
  rangeEnd?: string;
  event: "created" | "modified" | "put" | "deleted";
  index: number;
  /** 0 if it is unknown */
  revision: number;
  user: string;
  cause: string;
  uncertain: string;
  lease?: string;
  time?: number;
  notBefore?: number;
  value?: string;
  bytes?: number;
}
interface Frames {
  segment: number;
  lines: {
    offset: number;
    length: number;
    broken: boolean;
    verdict: string;
    kind: string;
    index: number;
    term: number;
    key: string;
  }[];
  chosen: number;
  frame: Frame;
  yaml: string;
  before: Place | null;
  after: Place | null;
}
/** `waldump -o json --hex` */
interface Frame {
  offset: number;
  verdict: string;
  word?: string;
  padding?: number;
  type?: string;
  crc?: string;
  "computed-crc"?: string;
  torn?: boolean;
  phantom?: boolean;
  "record-intact"?: boolean;
  "behind-end"?: boolean;
  payload?: object;
  hex?: string;
  "hex-withheld"?: boolean;
}
