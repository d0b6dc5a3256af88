/** What a command would delete. `src/cli/running/loss-gate.ts` prints it, and asks or refuses. */
export interface Loss {
  /** `queue "orders" in virtual host "shop"`. */
  readonly object: string;
  /** What happens to it, with the count: `45 of its 50 messages are dropped, because max-length becomes 5`. */
  readonly effect: string;
  /** How to avoid the loss, in full sentences. Equal texts are printed once. */
  readonly avoid?: string | undefined;
}

export const queueObject = (vhost: string, name: string): string => `queue "${name}" in virtual host "${vhost}"`;
