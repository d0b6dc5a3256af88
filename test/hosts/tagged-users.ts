import type { Finished } from '../lab/child-process.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { canRunHere, runOursHere } from '../parity/ours.ts';
import type { AsAdministrator } from './as-administrator.ts';
import { Operator } from './operator.ts';

/** Ordered from the fewest rights to the most. */
export const tags = ['none', 'management', 'policymaker', 'monitoring', 'administrator'] as const;
export type Tag = (typeof tags)[number];

/** One user per tag, each with full permissions in the virtual host /. */
export class TaggedUsers {
  readonly #lab: Lab;
  readonly #node: string;
  readonly #operators = new Map<Tag, Operator>();

  private constructor(lab: Lab, node: string) {
    this.#lab = lab;
    this.#node = node;
  }

  static async create(lab: Lab, host: LabHost, http: AsAdministrator): Promise<TaggedUsers> {
    const users = new TaggedUsers(lab, host.node);
    for (const tag of tags) {
      await http('PUT', `users/t-${tag}`, { password: lab.password, tags: tag === 'none' ? '' : tag });
      await http('PUT', `permissions/%2F/t-${tag}`, { configure: '.*', write: '.*', read: '.*' });
      users.#operators.set(tag, new Operator(lab, { hosts: [host], api: { username: `t-${tag}` } }));
    }
    return users;
  }

  /** Runs a command over HTTP only. Runs it in this process if possible, because there are thousands of calls. */
  async run(tag: Tag, ...argv: readonly string[]): Promise<Finished> {
    const words = ['--api-only', ...argv];
    const operator = this.#operator(tag);
    if (!canRunHere) return operator.runAs({ env: { RABBITMQ_NODENAME: this.#node } }, ...words);
    return runOursHere({ ...this.#lab, configFile: operator.configFile }, this.#node, words);
  }

  /** Runs a command that may also use SSH. */
  runAnyWay(tag: Tag, ...argv: readonly string[]): Promise<Finished> {
    return this.#operator(tag).run(...argv);
  }

  leave(): void {
    for (const operator of this.#operators.values()) operator.leave();
  }

  #operator(tag: Tag): Operator {
    const operator = this.#operators.get(tag);
    if (operator === undefined) throw new Error(`no user has the tag ${tag}`);
    return operator;
  }
}
