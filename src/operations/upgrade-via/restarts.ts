// Plans the restarts that a way needs besides its hops.
import { basename } from 'node:path';
import { readSettingsFile } from '../../checks/survey/settings-file.ts';
import type { Survey } from '../../checks/survey/survey.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { type PlannedSettings, plannedSettingsOf, readSettings } from '../../runs/migration/plan/survey.ts';
import type { FlagsStep, Hop, RestartStep } from '../../runs/records/way.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { pluginsOf } from '../../versions/config-rules.ts';
import { settingsOfConf, settingsOfTerms } from '../../versions/config-settings.ts';

/** Returns the settings in the file of `--put` that matter to a migration. Throws the errors of `readSettingsFile`. */
export function settingsForMigration(put: string | undefined): PlannedSettings {
  if (put === undefined) return {};
  const parse = basename(put) === 'advanced.config' ? settingsOfTerms : settingsOfConf;
  return plannedSettingsOf(parse(readSettingsFile(put).content));
}

/** A migration that precedes all hops needs its settings on the running nodes. Returns no step if they have them. */
export async function restartBeforeMigration(
  cluster: Cluster,
  from: string,
  planned: PlannedSettings,
): Promise<RestartStep | undefined> {
  const wanted = Object.entries(planned) as [keyof PlannedSettings, boolean][];
  const nodes = wanted.length === 0 ? [] : await readSettings(cluster, []);
  if (nodes.every((node) => wanted.every(([key, value]) => node[key] === value))) return undefined;
  return {
    state: 'restart',
    from,
    put: true,
    details: ['The conversion needs the new settings on the running nodes.'],
  };
}

export const hasAmqp10Plugin = ({ members }: Survey): boolean =>
  members.some(({ files }) => pluginsOf(files?.enabled_plugins ?? '').includes('rabbitmq_amqp1_0'));

/**
 * After AMQP 1.0 on 3.13, each node must restart between rabbitmq_4.0.0 and the hop to 4.3 (release notes 4.3.0).
 * `before` is the step that precedes the hop. If an earlier one enables the flag, a hop has restarted the nodes.
 */
export function restartBeforeHop(today: Survey, before: FlagsStep | Hop | undefined, hop: Hop): readonly RestartStep[] {
  const enablesFlag =
    before?.state === 'hop'
      ? !hasFeature(before.from, 'flag_rabbitmq_4_0_0')
      : before?.flags.includes('rabbitmq_4.0.0') === true;
  if (!enablesFlag || !hasFeature(hop.to, 'needs_restart_after_amqp10_plugin') || !hasAmqp10Plugin(today)) return [];
  const details = [
    'The nodes have the plugin rabbitmq_amqp1_0. Before 4.3 or later, they must restart once with the feature flag rabbitmq_4.0.0 enabled.',
  ];
  return [{ state: 'restart', from: hop.from, details }];
}
