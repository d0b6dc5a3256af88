/** Three running brokers that are not yet clustered. */
export interface DemoCluster {
  /** One sentence that says what runs where. */
  readonly description: string;
  readonly nodes: readonly [string, string, string];
  /** Where clients connect: `HOST` or `HOST:PORT`. */
  readonly addresses: readonly string[];
  /** Contains a program `rabbitctl` that runs the build against these brokers. */
  readonly binDirectory: string;
  /** The command line of the rolling run, and the version that every node runs after it. */
  readonly rollingRun: { readonly line: string; readonly version: string };
  /** The command that ends the brokers after `--keep`. */
  readonly downCommand: string;
  down(): Promise<void>;
}
