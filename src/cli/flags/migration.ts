import { UsageError } from '../../errors.ts';
import { type Selection, selectionOptions } from '../../run-options/migration.ts';
import { option, rabbitctlOnly } from './input.ts';
import { optionFlags } from './run-flags.ts';

/** The options with which `migrate-queues plan` and `run` select queues. */
export const selectionFlags = {
  vhost: rabbitctlOnly(option('only the queues of this virtual host', 'p')),
  ...optionFlags(selectionOptions),
};

/** Throws UsageError if --into has no single virtual host to move from. */
export function checkSelection({ vhost, into, 'skip-federation': skipsFederation }: Selection): void {
  if (into === undefined && skipsFederation)
    throw new UsageError('--skip-federation needs --into: a run in place sets up no federation');
  if (into === undefined) return;
  if (vhost === undefined) throw new UsageError('--into needs --vhost, the virtual host that has the queues now');
  if (into === vhost || into === '')
    throw new UsageError('--into needs the name of a new virtual host', {
      hint: 'To convert the queues in place, omit --into.',
    });
}
