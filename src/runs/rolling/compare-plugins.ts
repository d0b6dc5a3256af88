import { ownerOfListener, type PluginsAndListeners } from '../../checks/survey/node-plugins.ts';
import { asUnknown, CheckFailed, TimedOut } from '../../errors.ts';
import { rabbitVersion } from '../../machines/packages/package-manager.ts';
import { commandToType } from '../../text/advice.ts';
import { pluginChangesBetween } from '../../versions/config-rules.ts';
import { isAccepted } from '../engine/consent.ts';
import type { NodeContext, Step } from '../engine/node-turn.ts';
import type { NodePlan } from '../records/plan.ts';
import { askAfterBoot } from './after-boot.ts';

/** Pauses if the node lacks a plugin or a listener that it had in the plan. The state appears only if they differ or are unknown. */
export const comparePlugins: Step = {
  state: 'compare-plugins',
  applies: async (context) => (await findLoss(context).catch(asUnknown)) !== 'none',
  isDone: () => false,
  perform: async (context) => {
    const { engine, member } = context;
    const loss = await awaitLoss(context);
    if (loss === 'none') return;
    if (loss === 'not in the plan')
      return context.warn(
        'its plugins and listeners were not compared: the plan has no record of them from before the restart',
      );
    const consent = { override: 'lost-plugins', findings: [loss.finding ?? loss.message] };
    if (!isAccepted(engine, consent)) {
      const accept = { ...consent, lead: 'To continue with this node as it is' };
      throw new CheckFailed(loss.message, { node: member.name, hint: loss.hint ?? '', accept });
    }
    engine.emit({ event: 'override', ...consent, message: `the run continues, although ${loss.message}` });
  },
};

type Loss =
  | 'none'
  | 'not in the plan'
  | { readonly message: string; readonly finding?: string; readonly hint: string | undefined };

/** Repeats a failed query. If it keeps failing, that counts as a loss. */
async function awaitLoss(context: NodeContext): Promise<Loss> {
  let loss: Loss = 'none';
  try {
    await context.wait(async () => {
      loss = await findLoss(context);
      return true;
    });
    return loss;
  } catch (error) {
    if (!(error instanceof TimedOut)) throw error;
    const finding = `the plugins and listeners of ${context.member.name} are unknown`;
    return { finding, message: `its plugins and listeners are unknown: ${error.message}`, hint: error.hint };
  }
}

async function findLoss(context: NodeContext): Promise<Loss> {
  const { member, plan } = context;
  if (plan.had === undefined) return 'not in the plan';
  const expected = withoutForeseen(plan.had, plan);
  const now = await askAfterBoot(context);
  const plugins = expected.plugins.filter((plugin) => !now.running.includes(plugin));
  const listeners = expected.listeners.filter((listener) => !now.listeners.includes(listener));
  const lost = [...named('plugin', plugins), ...named('listener', listeners)];
  if (lost.length === 0) return 'none';
  const enable = commandToType('plugins enable', plugins, { node: member.name });
  const restart = commandToType('restart-node', [member.name]);
  return {
    message: `${member.name} came back without ${lost.join(', and ')}`,
    hint:
      plugins.length > 0
        ? `Enable what is missing, then resume: ${enable}\nA plugin that does not ship with RabbitMQ must first be installed for this version.`
        : `Correct its settings. Then abort the run, and restart the node: ${restart}`,
  };
}

const named = (noun: string, names: readonly string[]): readonly string[] =>
  names.length === 0 ? [] : [`the ${noun}${names.length === 1 ? '' : 's'} ${names.join(', ')}`];

/** Removes the plugins that end with the target version, and the listeners whose settings the file of --put changes. */
function withoutForeseen(had: PluginsAndListeners, { from, candidate, settings }: NodePlan): PluginsAndListeners {
  const changes = candidate === undefined ? [] : pluginChangesBetween(from, rabbitVersion(candidate));
  const owners = (settings?.changes ?? []).map(({ name }) => ownerOfSetting(name));
  return {
    plugins: had.plugins.filter((name) => !changes.some(({ plugin, ends }) => ends && plugin === name)),
    listeners: had.listeners.filter((listener) => !owners.includes(ownerOfListener(listener))),
  };
}

/** `mqtt` for `mqtt.listeners.tcp` and `rabbitmq_mqtt.tcp_listeners`. Undefined for a setting that opens no port. */
function ownerOfSetting(name: string): string | undefined {
  const match = /^(?:(?:rabbitmq_)?(\w+)\.)??(?:listeners?|(?:tcp|ssl)(?:_listeners|_config|\.port|\.listener))\b/.exec(
    name,
  );
  return match === null ? undefined : (match[1] ?? 'rabbit');
}
