// A node reads the relaxed check at each declaration, so it needs no restart. Its file serves the later starts.

import type { NamedNode } from '../../checks/facts/node-queries.ts';
import { joinNames } from '../../checks/finding.ts';
import { joinFiles, nextBootFiles, readSettingsOnNode } from '../../checks/survey/next-boot.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { asUnknown, CheckFailed } from '../../errors.ts';
import { relaxedCheckSetting } from '../../queues/quorum/redeclaration.ts';
import type { Engine } from '../../runs/engine/engine.ts';
import { relaxCheck } from '../../runs/migration/plan/client-checks.ts';
import { readSettings, relaxedCheckIn, relaxedCheckKey } from '../../runs/migration/plan/survey.ts';
import { hasRelaxedNodes } from '../../runs/migration/plan/vhost-plan.ts';
import type { RelaxStep } from '../../runs/records/way.ts';
import { runToolOrThrow } from '../../runs/steps/node-tool.ts';
import { settingFileName } from '../../text/advice.ts';
import { settingsOf } from '../../versions/config-settings.ts';
import { addSettingsFile } from '../rolling-restart/add-settings.ts';
import { compareSettings } from '../rolling-restart/settings-plan.ts';

/** Returns no step if the check is on, if a file turns it off, or if rabbitctl cannot add a file on every node. */
export async function planRelaxedCheck(
  cluster: Cluster,
  members: readonly NamedNode[],
  { packages }: RunOptions,
  from: string,
): Promise<RelaxStep | undefined> {
  if (packages === 'command' || members.some(({ node }) => node.host.container)) return undefined;
  const files = await Promise.all(members.map(readFiles)).catch(asUnknown);
  if (files === undefined || !files.every(({ value, path }) => value === 'true' || (!value && path))) return undefined;
  const paths = new Set(files.flatMap(({ value, path }) => (value === undefined && path) || []));
  const isOn = hasRelaxedNodes({ settings: await readSettings(cluster, []) });
  if (paths.size === 0 && isOn !== false) return undefined;
  const details = [
    'Clients can then declare a converted queue as they do today.',
    ...(paths.size === 0 ? [] : [`Writes ${joinNames([...paths])}:`, `  ${relaxCheck}`]),
    ...(paths.size === 0 ? [] : ['Add this to your configuration management, and to nodes that join later.']),
  ];
  return { state: 'relaxed-check', from, files: [...paths], details };
}

/** Throws CheckFailed, and the errors of `runAsOwner`. It can be repeated. */
export async function turnOnRelaxedCheck({ members, stopwatch, signal }: Engine, timeout: number): Promise<void> {
  for (const member of members) {
    signal.throwIfAborted();
    await addFile(member, timeout);
    const expression = `application:set_env(${relaxedCheckKey.replace('.', ', ')}, true).`;
    await stopwatch.waiting(() => runToolOrThrow(member, 'rabbitmqctl', ['eval', expression], timeout));
  }
}

/** True if all nodes run with the check, and keep it at their next start. */
export async function hasRelaxedCheck(cluster: Cluster): Promise<boolean> {
  if (hasRelaxedNodes({ settings: await readSettings(cluster, []) }) !== true) return false;
  const members = (await cluster.members()).map((node) => ({ name: node.name, node }));
  const files = await Promise.all(members.map(readFiles)).catch(asUnknown);
  return files?.every(({ value }) => value === 'true') === true;
}

async function addFile(member: NamedNode, timeout: number): Promise<void> {
  const { name } = member;
  const { value, path } = await readFiles(member);
  if (value === 'true') return;
  const byHand = `Set ${relaxCheck} in its files, then resume.`;
  if (value !== undefined || path === undefined)
    throw new CheckFailed(`the settings of ${name} have changed since the plan was made`, { node: name, hint: byHand });
  await addSettingsFile(member, path, [relaxCheck], timeout);
}

/** Returns the setting's value in a node's files, and a free place for a file that the broker will read. */
async function readFiles(member: NamedNode) {
  const onDisk = await readSettingsOnNode(member);
  const path = compareSettings(onDisk, settingFileName(relaxedCheckSetting), content).file?.path;
  return {
    value: relaxedCheckIn(settingsOf(joinFiles(nextBootFiles(onDisk)))),
    path: path === undefined || onDisk.files.has(path) ? undefined : path,
  };
}

const content = `${relaxCheck}\n`;
