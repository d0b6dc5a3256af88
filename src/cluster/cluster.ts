import type { ApiSettings } from '../api/api-settings.ts';
import type { ManagementApi } from '../api/management-api.ts';
import type { ExecOptions, Host, Output } from '../ssh/host.ts';
import type { Retry } from './retry.ts';
import type { WriteGate } from './write-gate.ts';

export interface NodeVersion {
  /** `3.10.8`. */
  readonly rabbitmq: string;
  /** `25.2.3`. */
  readonly erlang: string;
}

export interface ToolCallOptions extends ExecOptions {
  /** Suppresses the tool's banner. */
  readonly quiet?: boolean;
  /** Needed by commands that read stdin: machines/broker/scripts/run-tool.sh recognises them only with --longnames before --node. */
  readonly longnamesFirst?: boolean;
  /** false if stdout goes to a file unparsed: text that sudo mixed in is then an error. */
  readonly toleratesText?: boolean;
}

/** The node tools of this machine, which may reach a node of another machine through the cookie. */
export interface LocalTools {
  readonly host: Host;
  /** True if they are tried before SSH. */
  readonly first: boolean;
  readonly note: (line: string) => void;
}

/** A node: its HTTP API and its machine. Both connect on first use. */
export interface Node {
  /** `rabbit@mq1`. For a node known only by address, the address until `Cluster.target()` resolves the name. */
  readonly name: string;
  /** This node's own API. The first request verifies the node's identity. */
  readonly api: ManagementApi;
  /** The API at this node's address, without an identity check. Sufficient for cluster-wide requests. */
  readonly address: ManagementApi;
  readonly host: Host;
  readonly localTools?: LocalTools | undefined;
  /** The user of `api`; undefined with a token. */
  readonly login?: { username(): Promise<string>; password(): Promise<string> } | undefined;
  /** How `address` connects and logs in. AMQP connects in the same way. */
  apiSettings?(): Promise<ApiSettings>;
  /** Whether node tools run through sudo; undefined means only if the machine requires it. */
  readonly sudo: boolean | undefined;
  /**
   * Runs a node tool for this node, with --node, --longnames and sudo as needed. Returns any exit code. Throws
   * NotPermitted (sudo), Unavailable (no such tool) and the errors of `Host.run`.
   */
  tool(tool: string, words: readonly string[], options?: ToolCallOptions): Promise<Output>;
  /** Fetched once and cached. */
  version(): Promise<NodeVersion>;
}

export interface Cluster {
  /** The name of the config file entry, or else of the node. */
  readonly name: string;
  /** The configured nodes; at least one. `members()` fetches the full list. */
  readonly nodes: readonly Node[];
  /** The API with failover: if a node does not answer, reads go to the next one, with a note on stderr. */
  readonly api: ManagementApi;
  /** The nodes of the config entry, even if -n or --url selects one. */
  readonly listedNames?: readonly string[];
  /**
   * Replaces `api` with one that fails over to all these members, even with -n. `peer` is a member that answers while
   * the configured nodes do not. Absent if the cluster must stay with one node.
   */
  failOverTo?(members: readonly string[], peer?: Node): Promise<void>;
  /** Lets `api`, if it fails over, ask these members last. Each call replaces the list. */
  avoid?(members: readonly string[]): void;
  /** Returns one of the node's APIs with the probes that `api` has. Absent if there are none. */
  watched?(node: Node, api: ManagementApi): ManagementApi;
  /** Like `answering`, for an answer that does not come through `api`. First makes sure that the member is well. */
  chooseMember?(): Promise<Node>;
  /** True if an earlier request has found the node cut off from the majority. */
  isCutOff?(node: Node): boolean;
  /** True until `create-cluster --install` has set up the first node. Until then there is no API and no lock. */
  awaitsInstall?: boolean;
  /** The locks by parameter, as the journal shows them. Present if a run has left the only node down. */
  readonly journaledLocks?: ReadonlyMap<string, object> | undefined;
  /** From --amqp-url. No stored plan has it, because whatever answers there gets the password. */
  amqpUrl?: string | undefined;
  /** True if HTTP goes to an address from the environment, whose other ports may belong to another cluster. */
  readonly isDetoured?: boolean;
  readonly writeGate?: WriteGate | undefined;
  /** Present with --retry. */
  readonly retry?: Retry | undefined;
  /** Returns the command's target, with its name resolved: -n, else the first configured node, else the node at --url. */
  target(): Promise<Node>;
  /** Returns the node that last answered `api`, for cluster-wide commands. Same as `target()` with -n or before any answer. */
  answering(): Promise<Node>;
  /**
   * Returns the version of the node that answers `api`, for cluster-wide commands. Falls back to the target's node tool
   * if no node answers or the default guest login is refused. Cached. Throws the errors of `api` or the node tool.
   */
  version(): Promise<NodeVersion>;
  /** Returns all members that the cluster reports, running or not. */
  members(): Promise<readonly Node[]>;
  /** Finds members by name or by a unique part of it (`mq2`). Throws DataError if none matches. */
  named(names: readonly string[]): Promise<readonly Node[]>;
  close(): Promise<void>;
}
