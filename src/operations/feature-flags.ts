import { commandToType } from '../advice.js';
import { enableFeatureFlag, listFeatureFlags } from '../api/feature-flags.js';
import type { Engine } from './engine.js';
import { waitUntil } from './wait-until.js';

/**
 * Enables the disabled stable flags one by one, after a prompt that lists them. khepri_db always has its own prompt,
 * because it irreversibly migrates all metadata. Reports the flags that stay disabled.
 */
export async function enableFlags(engine: Engine, timeout: number): Promise<void> {
  const { options } = engine.plan;
  const disabled = await listDisabledFlags(engine);
  const stable = disabled
    .filter(({ name, stability }) => stability === 'stable' && name !== 'khepri_db')
    .map(({ name }) => name);
  if (stable.length > 0 && (await shouldEnable(engine, stable))) {
    for (const name of stable) await enable(engine, name, timeout);
  }
  const khepri = disabled.find(({ name }) => name === 'khepri_db');
  if (khepri === undefined || (khepri.stability !== 'stable' && !options.khepri)) return;
  if (options.khepri || (options.featureFlags === 'ask' && engine.person && (await engine.confirm(khepriQuestion)))) {
    await enable(engine, 'khepri_db', timeout);
  } else warnLeftDisabled(engine, ['khepri_db']);
}

const khepriQuestion =
  'khepri_db moves all metadata from Mnesia to Khepri, cannot be undone, and needs every node. Back up first. Enable it now?';

async function shouldEnable(engine: Engine, names: readonly string[]): Promise<boolean> {
  const { featureFlags } = engine.plan.options;
  if (featureFlags === 'enable') return true;
  const question = `These feature flags are disabled, and enabling them cannot be undone:\n  ${names.join('\n  ')}\nEnable them?`;
  if (featureFlags === 'ask' && (await engine.confirm(question))) return true;
  warnLeftDisabled(engine, names);
  return false;
}

function warnLeftDisabled(engine: Engine, names: readonly string[]): void {
  const message = `feature flags left disabled: ${names.join(', ')}. To enable one later: ${commandToType('enable_feature_flag', ['NAME'])}`;
  engine.emit({ event: 'warning', message });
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
  emit({ event: 'note', message: `feature flag ${name} is enabled` });
}
