import type { PolicyDefinition } from './policies.js';
import { type Typed, typedObject } from './typed-object.js';

interface TypedPolicy {
  readonly args: {
    readonly pattern: string;
    readonly definition: Typed;
  };
  readonly flags: { readonly priority: number; readonly 'apply-to': string | undefined };
}

/**
 * Builds the policy from the command line. Throws DataError (69) if the definition is not a JSON object; rabbitmqctl
 * crashes on other JSON.
 */
export function typedPolicy({ args: { pattern, definition }, flags }: TypedPolicy): PolicyDefinition {
  return {
    ...{ pattern, definition: typedObject(definition, 'definition') },
    ...{ priority: flags.priority, 'apply-to': flags['apply-to'] ?? 'all' },
  };
}
