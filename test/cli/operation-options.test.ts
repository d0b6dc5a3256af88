import { describe, expect, it } from 'vitest';
import { helpPage } from '../../src/cli/help/help.ts';
import { commands } from '../surface/snapshot.ts';
import { broker } from './broker.ts';
import { commandLinesIn } from './example-words.ts';
import { run } from './world.ts';

const operations = commands.filter(({ definition }) => 'state-timeout' in definition.flags);

describe('--dry-run', () => {
  async function dryRun(line: string) {
    const { url } = await broker({});
    const [words = []] = commandLinesIn(`rabbitctl ${line} --dry-run`);
    const { code, stdout, stderr } = await run(words, { env: { RABBITCTL_URL: url } });
    expect({ code, stdout }, stderr).toEqual({ code: 0, stdout: '' });
    return stderr;
  }

  it.each([
    ['rolling-upgrade --to 9.9.9 --yes', 'rolling-upgrade plan --to 9.9.9'],
    ['-n rabbit@mq1 rolling-restart run', 'rolling-restart plan --node rabbit@mq1'],
    ['rolling-upgrade abort', 'rolling-upgrade status'],
    ["move-messages 'a b' --to c -o json", "move-messages plan --to c --output json 'a b'"],
    ['move-messages run plan --to c', 'move-messages plan --to c plan'],
    ['replace-node rabbit@a rabbit@b', 'replace-node plan rabbit@a rabbit@b'],
    ['rebalance-leaders', 'rebalance-leaders plan'],
    ['migrate-queues run --progress full --allow-message-loss', 'migrate-queues plan --vhost /'],
    ['migrate-queues run -p shop --into new', 'migrate-queues plan --vhost shop --into new'],
    ['migrate-queues resume --take-over', 'migrate-queues status'],
  ])('%s says that it checked nothing, and advises a valid command', async (line, advised) => {
    const purpose = advised.includes('status') ? 'To see the state of the run' : 'To check without changing anything';
    expect(await dryRun(line)).toBe(
      `--dry-run: nothing was run, and nothing was checked on the cluster.\n${purpose}: rabbitctl ${advised}\n`,
    );
    await dryRun(advised);
  });

  it('says so too for a command without a plan', async () => {
    expect(await dryRun('start-node rabbit@a')).toContain('nothing was checked');
  });

  it.each(["--hook-before 'lb --password s3cret'", "--hook-after 'curl https://ops:s3cret@lb/'"])(
    'does not repeat the secret in %s',
    async (option) => {
      const text = await dryRun(`rolling-restart ${option}`);
      expect(text).toContain('rabbitctl rolling-restart plan');
      expect(text).not.toContain('s3cret');
    },
  );
});

it.each(operations)(
  '$name takes --progress, declares its preview, and lists its overrides last',
  ({ name, definition }) => {
    expect(definition.flags).toHaveProperty('progress');
    expect(definition.preview ?? Object.values(definition.args).find((arg) => arg.takesAction)).toBeDefined();
    const areOverrides = helpPage(name, definition).options.map(([syntax]) => syntax.includes('--allow-'));
    expect(areOverrides).toEqual(areOverrides.toSorted());
  },
);

it('help rolling-upgrade begins with examples, actions and the everyday options', async () => {
  const { stdout } = await run(['help', 'rolling-upgrade']);
  expect(stdout).toMatch(
    /\nEXAMPLES\n.*\nACTIONS\n {2}plan .*\n {2}resume .*\n {2}abort .*\nOPTIONS\n {2}--to VERSION /s,
  );
  expect(stdout).not.toMatch(/--allow-\w/);
  expect(stdout).toContain('\nrabbitctl help rolling-upgrade --all\n');
});

it.each(['help rolling-upgrade --all', 'rolling-upgrade plan --help --all'])('%s lists the overrides', async (line) => {
  expect((await run(line.split(' '))).stdout).toMatch(/\nPACKAGES\n.*--hold.*\nOVERRIDES\n {2}--allow-/s);
});

it.each([
  ['add-node', 'plan status resume abort history'],
  ['rebalance-leaders', 'plan run'],
  ['list_queues', ''],
])('help %s explains these actions: %s', async (name, words) => {
  const [, section = ''] = /^ACTIONS\n(.*?)\n\n/ms.exec((await run(['help', name])).stdout) ?? [];
  expect((section.match(/(?<=^ {2})\w+/gm) ?? []).join(' ')).toBe(words);
});
