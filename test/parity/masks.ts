/** Hides output that changes from call to call. */
export interface Mask {
  /** Columns of a list, keys of JSON at any depth. */
  readonly columns?: readonly string[];
  /** Also hides whether a cell in these columns is empty. */
  readonly emptyToo?: true;
  /** Matches are removed. */
  readonly drop?: RegExp;
  /** Compares only these keys of a JSON object. */
  readonly pick?: readonly string[];
  /** Matches are replaced on both sides. The first group, if any, is kept. */
  readonly text?: RegExp;
}

/** The masks that rows share. */
export const masks = {
  /** The memory of a process changes on its own. */
  memory: { columns: ['memory'], text: /\t\d{4,}$/gm },
  /**
   * Consumer capacity falls while a consumer does not acknowledge. 3.8.9 still reports it after the consumer has gone,
   * and HTTP reports it with a delay.
   */
  capacity: { columns: ['consumer_utilisation', 'consumer_capacity'], emptyToo: true, text: /\d\.\d+e-\d+/g },
  /** Heartbeats, which HTTP counts up to five seconds later. */
  traffic: { columns: ['recv_oct', 'recv_cnt', 'send_oct', 'send_cnt', 'send_pend'] },
  /** Every HTTP request of rabbitctl is counted immediately. */
  attempts: {
    columns: ['auth_attempts', 'auth_attempts_failed', 'auth_attempts_succeeded'],
    text: /(auth_attempts(?:_\w+)?"?(?:,|:) ?)\d+|\t\d+/g,
  },
  /** The first number of a pid is the caller's local index for the node. */
  pids: { text: /<\d+\.(?=\d+\.\d+>)/g },
  /** The server logs a refusal, and the line sometimes appears in the tool's output. */
  refusalLog: { drop: /\n?\d\d:\d\d:\d\d\.\d{3} \[error\] .*\n\n?/g },
  /** A log message about a pid from before a node restart. All, part or none of it appears in the tool's output. */
  earlierLife: { drop: /\n+(\d\d:\d\d:\d\d\.\d{3} \[error\] Discarding .*)?\n*$/g },
  /** Server log lines: since 4.2, one for every login. */
  logLines: { drop: /(?:\n|^)\d{4}-\d\d-\d\d .*|\n+$/gm },
  /** The timestamps of server log lines in the tool's output. */
  logTimes: { text: /^\d\d:\d\d:\d\d\.\d{3}/gm },
  /** Uptime, memory, processes and disk space change from call to call. */
  status: {
    columns: ['memory', 'uptime', 'run_queue', 'disk_free', 'processes', 'file_descriptors'],
    text: /^(Uptime \(seconds\): |Erlang processes: |Scheduler run queue: |Total memory used: |Free disk space: |Total: |Sockets: |\w+: (?=[\d.e-]+ [a-z]+ \()).*$/gm,
  },
  /**
   * HTTP adds product details and the cluster id, and omits the metadata of virtual hosts. It includes `internal` for
   * each exchange, and gives a queue's type only in its arguments.
   */
  definitions: {
    drop: /"internal":false,|"type":"(?:classic|quorum|stream)",/g,
    pick: ['users', 'permissions', 'topic_permissions', 'policies', 'queues', 'exchanges', 'bindings', 'parameters'],
  },
  /** The salt is random. */
  encrypted: { text: /(^|["\s]|encrypted:)[A-Za-z0-9+/]{40,}=*/gm },
  /** rabbitctl prompts on stderr, because stdout is for data. */
  prompt: { drop: /^Password: \n/gm },
} as const satisfies Readonly<Record<string, Mask>>;
