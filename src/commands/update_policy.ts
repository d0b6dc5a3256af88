import { printJson } from '../api/json.ts';
import { changeMatches, type Match, requireNameOrPattern } from '../changes/change-matches.ts';
import { policyLosses } from '../changes/policy-writes.ts';
import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { flag, integer, naming, optional, optionalVhost, rabbitctlOnly, text } from '../cli/flags/input.ts';
import { allowMessageLoss } from '../cli/flags/scripts.ts';
import { settingFlags } from '../cli/flags/settings.ts';
import { pattern } from '../cli/flags/topology.ts';
import { UsageError } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { policyKeys } from '../versions/refusals/accepted-keys.ts';

export default class UpdatePolicy extends BaseCommand<typeof UpdatePolicy> {
  static override readonly section = 'policies';
  static override summary = 'Changes single keys of a policy or of several policies, and keeps the other keys';
  static override description =
    "The change applies to the policy's queues at once. If it would delete messages, or displace a queue's dead letter exchange, the command stops first. --dry-run shows the values before and after, and names the queues that would be affected.";
  static override needs: Needs = { via: 'http', tag: 'policymaker', readsFirst: true };
  static override guide = 'docs/definitions.md';
  static override readonly formatter = 'table';
  static override showsDryRun = true;
  static override args = { name: naming('policy', optional(text('name of the policy'))) };
  static override flags = {
    vhost: optionalVhost,
    ...settingFlags('key', 'max-length', [...policyKeys.keys()]),
    priority: rabbitctlOnly(integer('new priority', undefined)),
    operator: rabbitctlOnly(flag('change operator policies; needs the tag administrator')),
    pattern: rabbitctlOnly({ ...pattern, description: 'regular expression for the names of the policies' }),
    'all-vhosts': rabbitctlOnly(flag('look for the policies in every virtual host')),
    ...allowMessageLoss,
  };
  static override examples = [
    'rabbitctl update_policy limit --set max-length=50000 --set overflow=reject-publish',
    'rabbitctl update_policy ceiling --operator --set max-length=100000',
    "rabbitctl update_policy --pattern '.*' --all-vhosts --unset queue-mode --dry-run",
  ];

  override validate(): void {
    const { set, unset, priority, vhost, 'all-vhosts': everywhere } = this.flags;
    requireNameOrPattern('name', this.args.name, this.flags.pattern);
    if (everywhere && vhost !== undefined)
      throw new UsageError('--all-vhosts and --vhost cannot be used together', { hint: 'Omit one of them.' });
    const keys = [...set.map(([key]) => key), ...unset];
    if (keys.length === 0 && priority === undefined)
      throw new UsageError('no change was given', { hint: 'Add --set KEY=VALUE, --unset KEY or --priority NUMBER.' });
    const repeated = keys.find((key, at) => keys.indexOf(key) < at);
    if (repeated !== undefined) throw new UsageError(`the key ${repeated} is given twice`);
  }

  async run(): Promise<Result> {
    const { cluster, args, flags, outputFormat, note, confirm, acceptSideEffects } = this.context;
    const { planPolicyUpdates } = await import('../definitions/policy-updates.ts');
    const { updates, changesReach, writes } = await planPolicyUpdates(cluster, note, {
      name: args.name,
      pattern: flags.pattern,
      set: flags.set,
      unset: flags.unset,
      priority: flags.priority,
      kind: flags.operator ? 'operator-policies' : 'policies',
      vhost: flags['all-vhosts'] ? undefined : (flags.vhost ?? '/'),
    });
    await acceptSideEffects(() => policyLosses(this.context, writes));
    const cell = (values: object) => (outputFormat === 'text' ? printJson(values) : (values as Match['row'][number]));
    const matches = updates.map(
      ({ vhost, name, shown, before, after, apply }): Match => ({
        name,
        shown,
        detail: `${printJson(before)} → ${printJson(after)}`,
        // The losses were judged for this order.
        series: vhost,
        change: apply,
        row: [vhost, name, cell(before), cell(after)],
      }),
    );
    const asks = changesReach || flags.pattern !== undefined || flags['all-vhosts'];
    return changeMatches(
      { flags, note, confirm: asks ? confirm : async () => true },
      { verb: 'Update', kind: ['policy', 'policies'], columns: ['vhost', 'name', 'before', 'after'] },
      matches,
    );
  }
}
