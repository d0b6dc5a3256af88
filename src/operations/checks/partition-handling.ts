import { commandToType } from '../../advice.js';
import { compareVersions } from '../../cluster/capabilities.js';
import { turnsOf } from '../node-standing.js';
import type { MemberSurvey, Survey } from '../survey.js';
import { type Setting, settingsOf } from '../tables/settings-of-files.js';
import type { Verdict } from '../verdict.js';
import type { Check } from './check.js';
import { sourceVersion } from './target-version.js';

/**
 * With Mnesia, a node stops RabbitMQ when it sees too few peers, and treats a deliberately stopped peer as a partition
 * (rabbit_node_monitor). With two nodes and pause_minority, stopping one stops both. Khepri ignores the setting.
 */
export const partitionHandling: Check = (survey, options) => {
  if (hasKhepri(survey)) return [];
  const { members } = survey;
  return turnsOf(survey, options).flatMap(({ name }): readonly Verdict[] => {
    const others = members.filter((other) => other.name !== name);
    const stopping = others.filter((other) => stopsWithout(name, other, members));
    if (stopping.length === 0) return [];
    const message = `${stopping.map((other) => other.name).join(', ')} ${wordsFor(stopping.length)}`;
    return [{ check: 'partition-handling', level: 'blocker', node: name, message, override: 'unavailable-queues' }];
  });
};

const wordsFor = (count: number): string =>
  `${count === 1 ? 'stops' : 'stop'} RabbitMQ when this node is stopped (cluster_partition_handling): nobody serves until it is back. Until the run is over have it ignore in the settings of all nodes, and in those that run: ${commandToType('eval', ['application:set_env(rabbit, cluster_partition_handling, ignore).'], { 'all-nodes': true })}`;

const hasKhepri = (survey: Survey): boolean =>
  survey.flags?.some(({ name, state }) => name === 'khepri_db' && state === 'enabled') === true ||
  compareVersions(sourceVersion(survey) ?? '0.0.0', '4.3.0') >= 0;

/** True if the cluster serves only while a majority of its nodes runs: with Khepri or pause_minority. */
export const needsMajority = (survey: Survey): boolean =>
  hasKhepri(survey) ||
  survey.members.some(({ files }) => files !== undefined && handlingOf(settingsOf(files)).mode === 'pause_minority');

function handlingOf(settings: readonly Setting[]): { readonly mode: string; readonly term: string | undefined } {
  const lastOf = (key: string) => settings.findLast((setting) => setting.name === key)?.value;
  // advanced.config is read last.
  const term = lastOf('rabbit.cluster_partition_handling');
  return { term, mode: term ?? lastOf('cluster_partition_handling') ?? 'ignore' };
}

function stopsWithout(name: string, { files }: MemberSurvey, members: readonly MemberSurvey[]): boolean {
  if (files === undefined) return false;
  const settings = settingsOf(files);
  const { mode, term } = handlingOf(settings);
  if (mode === 'pause_minority') return members.length === 2;
  if (!mode.includes('pause_if_all_down')) return false;
  const listed =
    term === undefined
      ? settings.filter((setting) => /\.pause_if_all_down\.nodes\./.test(setting.name)).map(({ value }) => value)
      : (term.match(/[\w-]+@[\w.:-]+/g) ?? []);
  const preferred = members.filter((member) => listed.includes(member.name));
  return preferred.length > 0 && preferred.every((member) => member.name === name);
}
