import { afterEach, describe, expect, it, vi } from 'vitest';
import { allFlags, ownFlags } from '../../../src/cli/declaration/command-syntax.ts';
import { globalFlags } from '../../../src/cli/flags/global.ts';
import type { Flag } from '../../../src/cli/flags/input.ts';
import { splitCommandLine } from '../../../src/cli/parsing/bridge.ts';
import { parseInput } from '../../../src/cli/parsing/parse.ts';
import type { CliError } from '../../../src/errors.ts';
import { commands, definitionOf } from '../../surface/snapshot.ts';
import { broker } from '../broker.ts';
import { run, table } from '../world.ts';

afterEach(() => vi.restoreAllMocks());

/** The error of the parser with its hint, or nothing. */
const refusalOf = (name: string, ...words: readonly string[]): Promise<string> =>
  parseInput(definitionOf(name), name, words).then(
    () => '',
    ({ message, hint }: CliError) => `${message}\n${hint}`,
  );

const typed = (option: string, flag: Flag | undefined, value = '1') =>
  flag?.type === 'option' ? `--${option}=${value}` : `--${option}`;

const actAsTool = () => vi.spyOn(process, 'argv', 'get').mockReturnValue(['node', '/usr/local/bin/rabbitmqctl']);

const compatible = Object.entries<Flag>(globalFlags).flatMap(([option, { hidden }]) => (hidden ? [option] : []));

describe.each(commands)('$name', ({ name, definition }) => {
  const own = ownFlags(definition);
  const foreign = compatible.filter((option) => !(option in own) && !(option in definition.args));
  const actions = Object.values(definition.args).some((arg) => arg.takesAction) ? ['history', 'status'] : [];

  it('refuses each option that it would ignore', async () => {
    for (const option of foreign)
      expect(await refusalOf(name, `--${option}=1`)).toContain(`--${option} has no effect on ${name}\n`);
    for (const [option, flag] of Object.entries(own)) {
      for (const action of flag.selectsRun ? ['history'] : actions)
        expect(await refusalOf(name, action, typed(option, flag))).toContain(`no effect on ${name} ${action}\n`);
      if (flag.belongsTo) expect(await refusalOf(name, typed(option, flag))).toContain('has no effect without');
      for (const other of flag.overriddenBy ?? [])
        expect(await refusalOf(name, typed(option, flag), typed(other, allFlags(definition)[other]))).toContain(
          'has no effect together with',
        );
      if (flag.type === 'option' && !flag.multiple && !flag.accumulates)
        expect(await refusalOf(name, typed(option, flag), typed(option, flag, '2'))).toMatch(/twice|no effect without/);
    }
  });

  it('suggests no option that it would refuse', async () => {
    const tried = [
      ...foreign.map((option) => [`--${option}x`]),
      ...actions.flatMap((action) => Object.keys(own).map((option) => [action, `--${option}x`])),
    ];
    for (const words of tried) {
      const [, option] = /Did you mean --(?:no-)?([\w-]+)/.exec(await refusalOf(name, ...words)) ?? [];
      if (option === undefined) continue;
      const corrected = words.with(-1, typed(option, allFlags(definition)[option]));
      expect(await refusalOf(name, ...corrected), words.join(' ')).not.toContain('has no effect on');
    }
  });

  it.runIf(definition.tool)("under its tool's name, accepts what the tool ignores", async () => {
    actAsTool();
    const words = [...foreign.map((option) => `--${option}=1`), '--vhost=a', '--vhost=b'];
    expect(await refusalOf(name, ...words)).not.toMatch(/no effect|twice/);
  });

  it('is found with either separator', () => {
    for (const spelled of [name.replaceAll('_', '-'), name.replaceAll('-', '_')])
      expect(splitCommandLine(['-q', ...spelled.split(' ')], table)).toMatchObject({ name, argv: ['-q'] });
  });
});

it.each([
  ['get_messages q --file saved', '--file has no effect on get_messages'],
  ['rolling-upgrade history --khepri', '--khepri has no effect on rolling-upgrade history'],
  ['rolling-restart --take-over', '--take-over has no effect on rolling-restart'],
  ['close_all_connections -p shop --global why', '--vhost has no effect together with --global'],
  ['import_definitions all.json --prune-binding', 'Did you mean --prune-bindings?'],
  ['load-messages --queue orders', 'Did you mean --to?'],
  ['load-messages --to orders --allow-overflow', 'Did you mean --allow-message-loss or --allow-inexact?'],
  ['migrate-queues run --allow-missing-messages', 'Did you mean --allow-message-loss or'],
  ['rolling-upgrade --allow-missing-messages', 'Did you mean --allow-missing-queues or --allow-message-loss?'],
  ['rolling-upgrade --allow-mesage-loss', 'Did you mean --allow-message-loss?'],
])('%s ends with 64', async (line, text) => {
  expect(await run(line.split(' '))).toEqual({ code: 64, stdout: '', stderr: expect.stringContaining(text) });
});

it('lets a line repeat an equal value, and override a global option', async () => {
  expect(await refusalOf('list_queues', '-p', 'a', '-p', 'a', '-C', 'one', '-C', 'other')).toBe('');
});

describe('-p for clients', () => {
  const clients = ['shop', 'billing'].map((vhost) => ({
    ...{ name: `to-${vhost}`, vhost, user: 'app', type: 'network', protocol: 'AMQP 0-9-1' },
    ...{ consumer_count: 0, messages_unacknowledged: 0 },
  }));
  async function type(line: string, terminal = false) {
    const node = await broker({
      'GET vhosts': [{ name: 'shop' }, { name: 'billing' }],
      'GET vhosts/shop': { name: 'shop' },
      'GET queues': [],
      'GET nodes': [],
      'GET connections': clients,
      'GET channels': clients,
      'GET connections/username/app': clients,
      'DELETE connections/to-shop': 204,
    });
    const ran = await run(['--url', node.url, '--no-pager', ...line.split(' ')], { terminal });
    return { ...ran, deleted: node.requests().filter((request) => request.startsWith('DELETE')) };
  }

  it.each(['list_connections name', 'list_channels name'])('%s keeps to it', async (line) => {
    expect(await type(`${line} -s -p shop`)).toMatchObject({ code: 0, stdout: 'to-shop\n' });
    actAsTool();
    expect(await type(`${line} -s -p shop`)).toMatchObject({ code: 0, stdout: 'to-shop\nto-billing\n' });
  });

  it('close_all_user_connections keeps to it', async () => {
    const ran = await type('close_all_user_connections app -p shop why');
    expect(ran).toMatchObject({ code: 0, deleted: ['DELETE connections/to-shop'] });
  });

  it.each(['close_all_user_connections app -p shop déjà', 'list_channels pid -p shop'])(
    '%s does not go to the node tool',
    async (line) => {
      expect(await type(line)).toMatchObject({ code: 69, deleted: [], stderr: expect.stringContaining('ignores -p') });
    },
  );

  it('list_channels shows names instead of pids with it, and on a terminal', async () => {
    expect((await type('list_channels -s -p shop')).stdout).toBe('to-shop\tapp\tshop\t0\t0\n');
    expect((await type('list_channels', true)).stdout).toMatch(/^to-billing +app +billing/m);
  });
});
