import type { Overview } from '../../api/overview.ts';
import { seriesOf } from '../../versions/capabilities.ts';
import { schemaRules } from '../../versions/config-keys.ts';
import {
  type ConfigChange,
  configDefaults,
  configRules,
  mqttPacketLimit,
  pluginChangesBetween,
  shippedPlugins,
  withoutMnesia,
} from '../../versions/config-rules.ts';
import { type Setting, settingsOf } from '../../versions/config-settings.ts';
import { entersSpan, type VersionSpan } from '../../versions/upgrade-path.ts';
import { fromOverview } from '../features/flag-guard.ts';
import type { RunFinding } from '../finding.ts';
import { finding } from './findings.ts';

/** Returns the finding about `subject`. Its text ends with the source. */
export function withSource(
  subject: string,
  { level, problem, advice, separator = ': ', source }: ConfigChange,
): RunFinding {
  if (advice === undefined) return finding(level, `${subject}${problem} (${source})`);
  return finding(level, `${subject}${problem}`, `${advice} (${source})`, separator);
}

/**
 * Finds settings in rabbitmq.conf and advanced.config that are a problem for the target but not for the current
 * version. Never reports their values.
 */
export function configFindings(
  files: Readonly<Record<Setting['file'], string>>,
  from: string,
  to: string,
  plugins: readonly string[] = [],
): readonly RunFinding[] {
  const settings = settingsOf(files);
  const isNewInTarget = (span: VersionSpan): boolean => entersSpan(span, from, to);
  const set = [...schemaRules, ...configRules]
    .filter(isNewInTarget)
    .flatMap((rule) =>
      settings
        .filter(({ name, value }) => rule.key.test(name) && (rule.when?.(value, to) ?? true))
        .map((setting) => withSource(`${settingLabel(setting)} `, rule)),
    );
  const unset = configDefaults
    .filter(isNewInTarget)
    .filter(({ plugin }) => plugin === undefined || plugins.includes(plugin))
    .filter(({ key }) => !settings.some(({ name }) => key.test(name)))
    .map((change) => withSource('', { ...change, level: 'warning' }));
  const limitsMqtt = isNewInTarget(mqttPacketLimit) && plugins.some((name) => mqttPlugins.includes(name));
  return [...set, ...(limitsMqtt ? mqttSizeFindings(settings) : []), ...unset];
}

const settingLabel = ({ name, file }: Setting): string => (file === 'rabbitmq.conf' ? name : `${name} in ${file}`);

const mqttPlugins = ['rabbitmq_mqtt', 'rabbitmq_web_mqtt', 'rabbitmq_web_mqtt_examples'];

/** The MQTT plugin asserts at boot that its packets fit into a message. Both limits are 16 MiB by default. */
function mqttSizeFindings(settings: readonly Setting[]): readonly RunFinding[] {
  // advanced.config is read last.
  const size = (key: RegExp) =>
    Number(settings.findLast(({ name }) => key.test(name))?.value.replaceAll('_', '') ?? 16_777_216);
  const excess = size(/^(rabbitmq_)?mqtt\.max_packet_size_authenticated$/) - size(/^(rabbit\.)?max_message_size$/);
  if (excess <= 0) return [];
  const isKnown = !Number.isNaN(excess);
  const problem = `mqtt.max_packet_size_authenticated ${isKnown ? 'is' : 'may be'} greater than max_message_size (both are 16 MiB by default), and the broker does not boot with that`;
  const advice = 'set it to max_message_size or less (rabbit_mqtt.erl of v4.1.0)';
  return [finding(isKnown ? 'blocker' : 'warning', problem, advice, ': ')];
}

/** The exchange types show the delayed-message plugin even if the environment enables it, or statistics are off. */
export const withDelayedPlugin = (listed: readonly string[], overview: Overview | undefined): readonly string[] =>
  fromOverview('', overview).hasDelayedPlugin ? [...new Set([...listed, 'rabbitmq_delayed_message_exchange'])] : listed;

/** Finds enabled plugins that the target treats differently or that must be installed for it manually. */
export function pluginFindings(plugins: readonly string[], from: string, to: string): readonly RunFinding[] {
  const applicable = pluginChangesBetween(from, to).filter(({ plugin }) => plugins.includes(plugin));
  const changed = applicable.map((change): RunFinding => {
    const found = withSource(`plugin ${change.plugin} `, change);
    return change.plugin === 'rabbitmq_amqp1_0' ? { ...found, rule: 'amqp10-plugin' } : found;
  });
  if (seriesOf(from) === seriesOf(to)) return changed;
  const mnesia = entersSpan(withoutMnesia, from, to);
  const problem = `does not ship with RabbitMQ: without a build for ${seriesOf(to)} the broker starts without it or does not boot${mnesia ? ', and a plugin that uses Mnesia does not work' : ''}`;
  const source = `docs/upgrade, docs/plugins${mnesia ? ', release notes 4.3.0' : ''}`;
  const thirdParty = plugins
    .filter((plugin) => !shippedPlugins.has(plugin) && !applicable.some((change) => change.plugin === plugin))
    .map((plugin) => withSource(`plugin ${plugin} `, { level: 'warning', problem, source }));
  return [...changed, ...thirdParty];
}
