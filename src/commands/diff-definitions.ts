import type { ObjectKind } from '../api/definitions.js';
import { BaseCommand } from '../cli/base-command.js';
import { flag, option, optional, rabbitctlOnly, text } from '../cli/flags/input.js';
import { UsageError } from '../errors.js';
import type { Result } from '../format/result.js';

const kinds: Readonly<Record<ObjectKind, true>> = {
  ...{ users: true, vhosts: true, permissions: true, topic_permissions: true, parameters: true },
  ...{ global_parameters: true, policies: true, exchanges: true, queues: true, bindings: true },
};

export default class DiffDefinitions extends BaseCommand<typeof DiffDefinitions> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Compares definitions of files, clusters or nodes; exit code 0 if equal, 1 if different';
  static override args = {
    first: text('a file, a backup directory, a cluster from the config file, or a node'),
    second: optional(text('like FIRST; defaults to the cluster selected by -C or -n')),
  };
  static override flags = {
    vhost: rabbitctlOnly(option('compare only the objects in this virtual host', 'p')),
    'ignore-passwords': rabbitctlOnly(flag('ignore password hashes, which change each time a password is set')),
    ignore: rabbitctlOnly(option(`kinds to ignore, separated by commas: ${Object.keys(kinds).join(', ')}`)),
  };
  static override examples = [
    'rabbitctl diff-definitions backup.json prod',
    'rabbitctl diff-definitions blue green --ignore-passwords --ignore global_parameters',
    'rabbitctl -C prod diff-definitions backup.json -o json',
  ];

  override validate(): void {
    parseIgnoredKinds(this.flags.ignore);
  }

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    const { runDiff } = await import('../operations/definitions-diff.js');
    return runDiff(this.context, parseIgnoredKinds(this.flags.ignore));
  }
}

function parseIgnoredKinds(words: string | undefined): ReadonlySet<ObjectKind> {
  const requested = words?.split(',').map((word) => word.trim()) ?? [];
  const unknownKind = requested.find((word) => !Object.hasOwn(kinds, word));
  if (unknownKind === undefined) return new Set(requested as ObjectKind[]);
  throw new UsageError(`--ignore: unknown kind ${unknownKind}`, {
    hint: `Valid kinds: ${Object.keys(kinds).join(', ')}.`,
  });
}
