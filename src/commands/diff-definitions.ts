import { BaseCommand } from '../cli/base-command.js';
import { flag, option, optional, ours, text } from '../cli/input.js';
import type { ObjectKind } from '../cluster/definitions/object-kinds.js';
import { UsageError } from '../errors.js';
import type { Result } from '../format/result.js';

const kinds: Readonly<Record<ObjectKind, true>> = {
  ...{ users: true, vhosts: true, permissions: true, topic_permissions: true, parameters: true },
  ...{ global_parameters: true, policies: true, exchanges: true, queues: true, bindings: true },
};

export default class DiffDefinitions extends BaseCommand<typeof DiffDefinitions> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Compares definitions of files, clusters or nodes; exit code 0 when they are equal, 1 when they are not';
  static override args = {
    first: text('a file, the directory of a backup, a cluster of the config file, or a node'),
    second: optional(text('the same; without it, the cluster of -C or -n')),
  };
  static override flags = {
    'ignore-passwords': ours(flag('leave out hashes of passwords: one password has another hash each time it is set')),
    ignore: ours(option(`kinds to leave out, separated by commas: ${Object.keys(kinds).join(', ')}`)),
  };
  static override examples = [
    'rabbitctl diff-definitions backup.json prod',
    'rabbitctl diff-definitions blue green --ignore-passwords --ignore global_parameters',
    'rabbitctl -C prod diff-definitions backup.json --json',
  ];

  override validate(): void {
    ignored(this.flags.ignore);
  }

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    const { runDiff } = await import('../operations/definitions-diff.js');
    return runDiff(this.context, ignored(this.flags.ignore));
  }
}

function ignored(words: string | undefined): ReadonlySet<ObjectKind> {
  const asked = words?.split(',').map((word) => word.trim()) ?? [];
  const wrong = asked.find((word) => !Object.hasOwn(kinds, word));
  if (wrong === undefined) return new Set(asked as ObjectKind[]);
  throw new UsageError(`--ignore: there is no kind ${wrong}`, { hint: `There are ${Object.keys(kinds).join(', ')}.` });
}
