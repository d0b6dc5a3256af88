import { enableFeatureFlag, listFeatureFlags } from '../../api/feature-flags.ts';
import { enableFlagsText } from '../../checks/features/features.ts';
import { type FlagMember, flagObstacle, khepriObstacle, readFlagMembers } from '../../checks/features/flag-guard.ts';
import { riskyFlag } from '../../checks/features/old-queues.ts';
import { messageOf } from '../../checks/finding.ts';
import { retainedLoss } from '../../checks/preflight/khepri.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { CheckFailed } from '../../errors.ts';
import { commandToType } from '../../text/advice.ts';
import { isAccepted } from '../engine/consent.ts';
import type { Engine } from '../engine/engine.ts';
import { waitUntil } from '../engine/wait-until.ts';
import { flagNote } from '../records/event.ts';
import { mendOldQueues } from './mend-old-queues.ts';

type FlagOptions = Pick<RunOptions, 'featureFlags' | 'khepri'>;

import { noteFlows, noteStop } from './watch-flows.ts';

/**
 * Enables the disabled stable flags one by one, after a prompt that lists them. khepri_db always has its own prompt,
 * because it irreversibly migrates all metadata. Reports the flags that stay disabled.
 */
export async function enableFlags(
  engine: Engine,
  timeout: number,
  options: FlagOptions = engine.plan.options,
): Promise<void> {
  const disabled = await listDisabledFlags(engine);
  const wanted = disabled
    .filter(({ name, stability }) => stability === 'stable' || (name === 'khepri_db' && options.khepri))
    .map(({ name }) => name);
  if (wanted.length === 0 || !(await membersAllow(engine, wanted, options, flagObstacle))) return;
  const stable = wanted.filter((name) => name !== 'khepri_db');
  // Also if the flags stay disabled, because the operator may enable them with another tool.
  const risk = stable.includes(riskyFlag) ? await mendOldQueues(engine) : undefined;
  if (risk !== undefined) {
    if (isNeededByWay(engine, options)) throw new CheckFailed(risk);
    return warnLeftDisabled(engine, wanted, `${risk}\nThen see what is left to do: ${commandToType('health')}`);
  }
  if (stable.length > 0 && (await shouldEnable(engine, stable, options))) {
    for (const [index, name] of stable.entries()) {
      // A question or an earlier flag may have taken long.
      const left = wanted.filter((one) => !stable.slice(0, index).includes(one));
      if (!(await membersAllow(engine, left, options, flagObstacle))) return;
      await enable(engine, name, timeout);
    }
  } else if (stable.length > 0) await adviseFlags(engine, stable);
  if (wanted.includes('khepri_db')) await enableKhepri(engine, timeout, options);
}

async function enableKhepri(engine: Engine, timeout: number, options: FlagOptions): Promise<void> {
  const names = ['khepri_db'];
  const isAllowed = () => membersAllow(engine, names, options, khepriObstacle);
  const asks = !options.khepri && options.featureFlags === 'ask' && engine.person;
  if (!(await isAllowed())) return;
  if (!options.khepri && !(asks && (await engine.confirm(khepriQuestion)))) return adviseFlags(engine, names);
  const [loss] = engine.plan.options.overrides.includes('retained-loss') ? [] : await retainedLoss(engine.members);
  const accept = {
    override: 'retained-loss',
    findings: ["khepri_db deletes MQTT's retained messages"],
    lead: 'To accept the loss',
  };
  if (loss !== undefined && !isAccepted(engine, accept)) {
    if (!options.khepri) return warnLeftDisabled(engine, names, `The reason: ${messageOf(loss)}`);
    throw new CheckFailed(messageOf(loss), { accept });
  }
  await noteFlows(engine, 'the change to Khepri');
  // The question and the count may have taken long.
  if (await isAllowed()) await enable(engine, 'khepri_db', timeout);
  noteStop(engine);
}

const khepriQuestion =
  'khepri_db moves all metadata from Mnesia to Khepri, cannot be undone, and needs every node. Back up first. Enable it now?';

const readMembers = ({ cluster, members }: Engine) => readFlagMembers(cluster.api, members);

/** The next steps of a way count on the flags. */
const isNeededByWay = ({ plan }: Engine, { featureFlags }: FlagOptions): boolean =>
  plan.options.via !== undefined && featureFlags === 'enable';

/** Returns whether the members allow the flags now. If not, warns, or throws CheckFailed if `resume` can help. */
async function membersAllow(
  engine: Engine,
  names: readonly string[],
  options: FlagOptions,
  obstacleIn: (members: readonly FlagMember[]) => string | undefined,
): Promise<boolean> {
  const members = await readMembers(engine);
  const obstacle = obstacleIn(members);
  if (obstacle === undefined) return true;
  const isDemanded =
    options.khepri || (options.featureFlags === 'enable' && names.some((name) => name !== 'khepri_db'));
  // A member may return during a pause, but no other upgrade can run then.
  const findings = members.flatMap(({ name, version }) =>
    version ? [] : `feature flags stay disabled, because ${name} does not answer`,
  );
  const accept = { override: 'unreached-node', findings, lead: 'To leave the flags disabled' };
  const awaitsMember = findings.length > 0 && !isAccepted(engine, accept);
  const message = `${names.join(', ')} cannot be enabled now: ${obstacle}`;
  if (isDemanded && isNeededByWay(engine, options)) throw new CheckFailed(message);
  if (isDemanded && awaitsMember) throw new CheckFailed(message, { accept });
  warnLeftDisabled(engine, names, `The reason: ${obstacle}`);
  return false;
}

async function shouldEnable(engine: Engine, names: readonly string[], { featureFlags }: FlagOptions): Promise<boolean> {
  const question = `These feature flags are disabled, and enabling them cannot be undone:\n  ${names.join('\n  ')}\nEnable them?`;
  return (
    featureFlags === 'enable' ||
    (featureFlags === 'ask' && (engine.plan.options.yes || (await engine.confirm(question))))
  );
}

async function adviseFlags(engine: Engine, names: readonly string[]): Promise<void> {
  const flags = names.map((name) => ({ name }));
  warnLeftDisabled(engine, names, enableFlagsText(flags, await readMembers(engine)));
}

function warnLeftDisabled(engine: Engine, names: readonly string[], text: string): void {
  engine.emit({ event: 'warning', message: `feature flags left disabled: ${names.join(', ')}. ${text}` });
}

async function listDisabledFlags({ cluster }: Engine) {
  return (await listFeatureFlags(cluster.api)).flatMap(({ name, state, stability }) =>
    name !== undefined && state === 'disabled' ? [{ name, stability }] : [],
  );
}

async function enable(engine: Engine, name: string, timeout: number): Promise<void> {
  const { clock, signal, cluster, emit } = engine;
  await engine.stopwatch.waiting(() => enableFeatureFlag(cluster.api, name, { signal, deadline: timeout * 1000 }));
  const isOn = async () => {
    const flag = (await listFeatureFlags(cluster.api)).find((candidate) => candidate.name === name);
    return flag?.state === 'enabled' || `${name} is ${flag?.state ?? 'unknown'}`;
  };
  const report = (reason: string) => emit({ event: 'waiting', state: 'flags', reason });
  await engine.stopwatch.waiting(() => waitUntil(isOn, { clock, signal, timeout, report, every: 1000 }));
  emit({ event: 'note', message: flagNote(name) });
}
