import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { ManagementApi } from '../../src/api/management-api.ts';
import type { Arguments, CommandClass, Flags } from '../../src/cli/declaration/command.ts';
import { CliError } from '../../src/errors.ts';
import { parseErlang } from '../../src/format/erlang/parse.ts';
import { formatterNames } from '../../src/format/formatter.ts';
import { textOf } from '../format/printing.ts';
import { fakeApi, runCommand } from './fakes.ts';

const read = (name: string) => JSON.parse(readFileSync(join(import.meta.dirname, '../fixtures', name), 'utf8'));
const inventory = new Set((read('commands.json') as readonly { name: string }[]).map(({ name }) => name));
/** Complete responses of RabbitMQ 4.0.5. */
const recorded = Object.entries(read('http-answers.json') as object);
const answers = Object.fromEntries(recorded.map(([path, answer]) => [`GET ${path}`, answer]));

const folder = join(import.meta.dirname, '../../src/commands');
/** The commands of the node tools: `list_queues`, `plugins/list`. */
const names = readdirSync(folder, { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.ts') && inventory.has(file.replace(/^.*\/|\.ts$/g, '')))
  .map((file) => file.replace(/\.ts$/, ''))
  // It would wait for nodes that never start.
  .filter((name) => name !== 'await_online_nodes')
  .toSorted();
const commands = await Promise.all(
  names.map(async (name) => {
    const { default: command } = (await import(join(folder, `${name}.ts`))) as { default: CommandClass };
    return [name, command] as const;
  }),
);

/** Every write succeeds. */
const reading = fakeApi(answers);
const api: ManagementApi = {
  ...reading,
  request: async (method, ...rest) => (method === 'GET' ? reading.request(method, ...rest) : undefined),
};

describe.each(formatterNames)('%s', (formatter) => {
  const outputFormat = formatter.startsWith('json') ? 'json' : formatter === 'erlang' ? 'erlang' : 'text';

  it('prints the result of each command that does not use the node tool', async () => {
    const printed: string[] = [];
    for (const [name, command] of commands) {
      // A defect in a command is thrown here. Errors for the user are returned.
      const { result } = await run(command);
      if (result === undefined || result.kind === 'nothing' || result.kind === 'passed' || result.kind === 'perNode')
        continue;
      expectWellFormed(formatter, await textOf(result, formatter), name);
      printed.push(name);
    }
    expect(printed.length).toBeGreaterThan(30);
    expect(printed).toEqual(expect.arrayContaining(['list_users', 'list_queues', 'server_version', 'list_policies']));
  });

  const run = async (definition: CommandClass) =>
    runCommand(definition, {
      args: await valuesOf(definition.args),
      flags: { ...(await valuesOf(definition.flags)), vhost: '/', formatter },
      ...{ api, outputFormat, secret: 'secret', confirm: async () => true },
    });
});

function expectWellFormed(formatter: string, text: string, name: string): void {
  expect(text, `${name} as ${formatter}`).not.toMatch(/\[object |(?<![\w+/=])NaN(?![\w+/=])/);
  if (text === '') return;
  if (formatter === 'json') expect(() => JSON.parse(text), `${name}: ${text}`).not.toThrow();
  if (formatter === 'json_stream')
    for (const line of text.split('\n').filter(Boolean))
      expect(() => JSON.parse(line), `${name}: ${line}`).not.toThrow();
  if (formatter === 'erlang') expect(() => parseErlang(text), `${name}: ${text}`).not.toThrow();
}

/** Required arguments get dummy values. The others keep their defaults. */
async function valuesOf(specs: Arguments | Flags): Promise<Readonly<Record<string, unknown>>> {
  const values: Record<string, unknown> = {};
  for (const [name, spec] of Object.entries(specs))
    values[name] = spec.required ? await madeUp(name, spec) : spec.default;
  return values;
}

async function madeUp(name: string, spec: Arguments[string]): Promise<unknown> {
  for (const word of ['ops', '1', '{}']) {
    try {
      return await spec.parse(word, {} as never, { ...spec, name });
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
    }
  }
  throw new Error(`no value for ${name}`);
}
