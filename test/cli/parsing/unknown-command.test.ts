import { describe, expect, it } from 'vitest';
import { buildOnNodeArgv, mayBePluginCommand } from '../../../src/cli/parsing/unknown-command.ts';
import { editDistance } from '../../../src/text/nearest.ts';
import { run, table } from '../world.ts';

const asked = (line: string, env = {}) => {
  const words = line.split(' ');
  return buildOnNodeArgv(words, words.indexOf('greet'), undefined, env)?.join(' ');
};

describe('the arguments sent to the node', () => {
  it.each([
    ['-n mq1 greet you', '-n mq1 -- rabbitmqctl greet you'],
    ['greet you -n mq1', '-n mq1 -- rabbitmqctl greet you'],
    ['greet --node=mq1 you --loud', '--node=mq1 -- rabbitmqctl greet you --loud'],
    ['greet --all-nodes you', '--all-nodes -- rabbitmqctl greet you'],
    ['--nodes a,b --parallel 1 greet', '--nodes a,b --parallel 1 -- rabbitmqctl greet'],
    ['-C prod -q -n mq1 -p /x greet you', '-C prod -n mq1 -- rabbitmqctl greet -q -p /x you'],
    ['--json -n mq1 greet', '--json -n mq1 -- rabbitmqctl greet --formatter json'],
    ['--formatter json -n mq1 greet', '-n mq1 -- rabbitmqctl greet --formatter json'],
    ['-n mq1 greet --url x', '-n mq1 -- rabbitmqctl greet --url x'],
    ['-n mq1 greet -- -n x', '-n mq1 -- rabbitmqctl greet -- -n x'],
    ['-n mq1 -- greet -n', '-n mq1 -n -- rabbitmqctl greet'],
  ])('%s', (line, expected) => {
    expect(asked(line)).toBe(expected);
  });

  it.each(['greet you', '-C prod greet', 'greet -- -n mq1', '--url http://mq1 greet'])(
    '%s: no node is named',
    (line) => {
      expect(asked(line)).toBeUndefined();
      expect(asked(line, { RABBITCTL_NODE: 'mq1' })).toContain('-- rabbitmqctl greet');
    },
  );
});

it.each(['greet', 'list_greetings', 'auth_status', 'sharding_status', 'greeter'])(
  '%s may be a plugin command',
  (name) => {
    expect(mayBePluginCommand(name, [], table)).toBe(true);
  },
);

it.each(['list_qeues', 'lst_quues', 'rest', 'top', 'join', 'enable', 'stop-app', 'listqueues', 'Greet', 'plugins'])(
  '%s is treated as a typo, or as no command of a node tool',
  (name) => {
    expect(mayBePluginCommand(name, [], table)).toBe(false);
  },
);

it.each([
  ['list_qeues', 'list_queues', 1],
  ['ca', 'abc', 3],
  ['greet', 'reset', 2],
  ['', 'ab', 2],
  ['same', 'same', 0],
])('counts the typos between %j and %j: %i', (one, other, count) => {
  expect(editDistance(one, other)).toBe(count);
  expect(editDistance(other, one)).toBe(count);
});

describe('the error for an unknown command that was sent to no node', () => {
  const says = async (...words: string[]) => (await run(words)).stderr;

  it('mentions a similar command and plugins if no node is named', async () => {
    expect(await says('greet', 'you')).toBe(
      "Error: Command 'greet' not found.\n  Did you mean 'reset'?\n  For a plugin command, specify the node: rabbitctl -n NODE greet …\n",
    );
  });

  it('says that the named node was not asked for a likely typo, and how to ask it', async () => {
    expect(await says('-n', 'rabbit@mq1', 'list_qeues')).toBe(
      "Error: Command 'list_qeues' not found.\n  Did you mean 'list_queues'?\n  The command was not sent to the node. If a plugin adds it: rabbitctl -n NODE on-node rabbitmqctl list_qeues …\n",
    );
  });
});
