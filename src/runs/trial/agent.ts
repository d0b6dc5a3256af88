import { printJson } from '../../api/json.ts';
import { asRecord } from '../../api/shapes.ts';
import { script } from '../../ssh/script.ts';
import { objectKey } from '../../text/object-key.ts';

/** A line of the agent's report. */
export type AgentEvent =
  | readonly ['file', path: string, content: string]
  /** The broker has accepted its configuration files. */
  | readonly ['configured']
  | readonly ['outside', feature: string]
  | readonly ['booted', rabbitmq: string, erlang: string]
  | readonly ['missing-plugin', name: string, file: string]
  | readonly ['refused', step: string, index: string, reason: string]
  /** The agent could not do a part of its work. This says nothing about the broker. */
  | readonly ['skipped', reason: string]
  | readonly ['finished'];

/** Reads the report: one event a line, with fields in base64. Drops a last line that a limit cut short. */
export const parseReport = (report: string): readonly AgentEvent[] =>
  report
    .split('\n')
    .slice(0, -1)
    .map((line) => line.split(' ').map((field) => Buffer.from(field, 'base64').toString()) as unknown as AgentEvent);

/** The Erlang expressions that boot the trial's broker and write its report. */
export const agent = script('runs/trial/scripts/agent.erl');

export type Definition = Readonly<Record<string, unknown>>;

/** Objects of one section of the definitions, which the agent imports or declares. */
export interface DefinitionStep {
  readonly action: 'import' | 'declare';
  readonly section: Section;
  /** The agent tries the first object of each group, and its result counts for the group. */
  readonly groups: readonly (readonly Definition[])[];
}

const nouns = {
  users: 'user',
  vhosts: 'virtual host',
  permissions: 'permissions of',
  topic_permissions: 'topic permissions of',
  global_parameters: 'global parameter',
  parameters: 'parameter',
  policies: 'policy',
  exchanges: 'exchange',
  queues: 'queue',
  bindings: 'binding',
} as const;
type Section = keyof typeof nouns;

/**
 * Orders the objects so that each comes after its dependencies. The long imports come late, so a trial that meets a
 * limit has seen the most important objects. Limits of virtual hosts come last, because they could lock the client out.
 */
export function definitionSteps(definitions: Definition): readonly DefinitionStep[] {
  const objectsOf = (section: Section) => {
    const objects = definitions[section];
    return Array.isArray(objects) ? objects.map(asRecord) : [];
  };
  const imported = (section: Section, wanted = (_: Definition) => true): DefinitionStep => ({
    action: 'import',
    section,
    groups: objectsOf(section).flatMap((object) => (wanted(object) ? [[object]] : [])),
  });
  const declared = (section: Section, context: (object: Definition) => unknown): DefinitionStep => {
    const kinds = new Map<string, Definition[]>();
    for (const object of objectsOf(section)) {
      const kind = printJson([context(object) ?? null, kindOf(object)]);
      if (!kinds.has(kind)) kinds.set(kind, []);
      kinds.get(kind)?.push(object);
    }
    return { action: 'declare', section, groups: [...kinds.values()] };
  };
  const queueTypes = new Map(
    objectsOf('vhosts').map((one) => [one.name, one.default_queue_type ?? asRecord(one.metadata).default_queue_type]),
  );
  const exchangeTypes = new Map(
    objectsOf('exchanges').map(({ vhost, name, type }) => [objectKey({ vhost, name }), type]),
  );
  const isLimit = ({ component }: Definition) => component === 'vhost-limits';
  const first = ['users', 'vhosts', 'permissions', 'topic_permissions', 'global_parameters', 'exchanges'] as const;
  return [
    ...first.map((section) => imported(section)),
    declared('exchanges', () => null),
    imported('policies'),
    declared('queues', ({ vhost }) => queueTypes.get(vhost)),
    imported('queues'),
    imported('bindings'),
    declared('bindings', ({ vhost, source }) => exchangeTypes.get(objectKey({ vhost, name: source })) ?? source),
    imported('parameters', (parameter) => !isLimit(parameter)),
    imported('parameters', isLimit),
  ].filter(({ groups }) => groups.length > 0);
}

/** The properties that decide whether a broker accepts a declaration. Names and application headers do not. */
function kindOf({ type, durable, auto_delete, internal, destination_type, arguments: table }: Definition): unknown {
  const entries = Object.entries(asRecord(table))
    .map(
      ([key, value]) => `${key}=${/^x-(?!dead-letter-(exchange|routing))/.test(key) ? printJson(value) : typeof value}`,
    )
    .toSorted();
  return [[type, durable, auto_delete, internal, destination_type].join(), entries];
}

/** Returns the steps as the agent reads them. */
export const printSteps = (steps: readonly DefinitionStep[]): string =>
  printJson(steps.map(({ action, section, groups }) => ({ action, section, objects: groups.map(([first]) => first) })));

/** `queue "orders" in virtual host "shop"`. */
export function describeObject(section: Section, { name, user, source, destination, vhost }: Definition): string {
  const subject = section === 'bindings' ? `from "${source}" to "${destination}"` : `"${name ?? user}"`;
  return `${nouns[section]} ${subject}${vhost === undefined ? '' : ` in virtual host "${vhost}"`}`;
}
