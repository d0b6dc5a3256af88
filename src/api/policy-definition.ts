import type { PolicyDefinition } from './policies.js';
import { type JsonCommandArgument, parseObjectArgument } from './typed-object.js';

interface PolicyCommandLine {
  readonly args: {
    readonly pattern: string;
    readonly definition: JsonCommandArgument;
  };
  readonly flags: { readonly priority: number; readonly 'apply-to': string | undefined };
}

/**
 * Builds the policy from the command line. Throws DataError (69) if the definition is not a JSON object; rabbitmqctl
 * crashes on other JSON.
 */
export function parsePolicy({ args: { pattern, definition }, flags }: PolicyCommandLine): PolicyDefinition {
  return {
    ...{ pattern, definition: parseObjectArgument(definition, 'definition') },
    ...{ priority: flags.priority, 'apply-to': flags['apply-to'] ?? 'all' },
  };
}
