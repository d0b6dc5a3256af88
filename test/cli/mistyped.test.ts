import { expect, it } from 'vitest';
import { run } from './world.ts';

it.each<readonly [string, readonly string[], number, string]>([
  ['an unknown command', ['list_qeues'], 64, "Error: Command 'list_qeues' not found.\n  Did you mean 'list_queues'?\n"],
  [
    'a name that resembles no command',
    ['frobnicate'],
    64,
    "Error: Command 'frobnicate' not found.\n  rabbitctl help --all lists all commands.\n  For a plugin command, specify the node: rabbitctl -n NODE frobnicate …\n",
  ],
  [
    'an unknown second word',
    ['plugins', '-q', 'enabel', 'x'],
    64,
    "Error: Command 'plugins enabel' not found.\n  Did you mean 'plugins enable'?\n",
  ],
  [
    'a mistyped first word',
    ['migrate-queus', 'plan'],
    64,
    "Error: Command 'migrate-queus' not found.\n  Did you mean 'migrate-queues plan'?\n",
  ],
  [
    'a second word alone',
    ['is_enabled', 'x'],
    64,
    "Error: Command 'is_enabled' not found.\n  Did you mean 'plugins is_enabled'?\n",
  ],
  [
    'a first word alone',
    ['streams'],
    64,
    "Error: Command 'streams' needs a subcommand\n  Available subcommands: grow, shrink,",
  ],
  [
    'does not take the value of an unknown option for the command',
    ['--password', 's3cret', 'list_users'],
    64,
    'Error: unknown option --password\n  Command lines are visible to all local users. Use --password-file,',
  ],
  [
    'never shows the value of an unknown option',
    ['list_users', '--password=s3cret'],
    64,
    'Error: invalid options for this command: --password\n  Command lines are visible to all local users',
  ],
  [
    'a switch of some commands before a typing error',
    ['-V', 'list_stomp_conections'],
    64,
    "Error: Command 'list_stomp_conections' not found.",
  ],
  [
    'a file as an option',
    ['import_definitions', '--file', '/none.json'],
    65,
    'Error: Bad argument: File /none.json does not exist',
  ],
  ['the noun alone', ['users'], 64, "Error: Command 'users' not found.\n  Did you mean 'list_users'?\n"],
  [
    'a topic in the singular',
    ['plugin', 'list'],
    64,
    "Error: Command 'plugin' not found.\n  Did you mean 'plugins list'?\n",
  ],
  [
    'rabbitmqadmin’s key=value, which would be a part of the name',
    ['declare', 'queue', 'name=orders'],
    64,
    "Error: Command 'declare queue' not found.\n  Did you mean 'declare_queue'?\n  Its arguments take no name= prefix.",
  ],
  [
    'key=value after a valid command',
    ['declare_queue', 'name=orders'],
    64,
    'Error: pass the name without a prefix: "orders"',
  ],
  ['suggests watch for top, not stop', ['top'], 64, "Error: Command 'top' not found.\n  Did you mean 'watch'?\n"],
  [
    'does not suggest a policy command for a node command',
    ['remove', 'rabbit@mq4'],
    64,
    "Error: Command 'remove' not found.\n  Did you mean 'remove-node'?\n",
  ],
  [
    'the beginning alone',
    ['forget', 'mq1'],
    64,
    "Error: Command 'forget' not found.\n  Did you mean 'forget_cluster_node'?\n",
  ],
  [
    'does not suggest a destructive command',
    ['exit'],
    64,
    "Error: Command 'exit' not found.\n  rabbitctl help --all lists all commands.\n",
  ],
  [
    'an option alone',
    ['--verison'],
    64,
    'Error: no command was specified, and --verison is not a global option\n  Did you mean --version?\n',
  ],
  [
    'an option of rabbitmqadmin',
    ['add_user', 'bob', '--tags', 'x'],
    64,
    'Error: invalid options for this command: --tags\n',
  ],
  [
    'a negative timeout',
    ['list_users', '--timeout', '-1'],
    64,
    'Error: --timeout must be a number of seconds, 0 or more\n',
  ],
  ['an empty command', [''], 64, "Error: Command '' not found.\n  rabbitctl help --all lists all commands.\n"],
])('%s', async (_, words, code, says) => {
  const ran = await run(words);
  expect({ code: ran.code, says: ran.stderr.slice(0, says.length) }).toEqual({ code, says });
  expect(ran.stdout + ran.stderr).not.toContain('s3cret');
});
