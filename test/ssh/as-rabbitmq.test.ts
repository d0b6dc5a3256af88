import { expect, it } from 'vitest';
import { becomeRabbitmq, runAsRabbitmq } from '../../src/ssh/sudo.js';
import { bareMachine } from './bare-machine.js';

const { machine, program } = bareMachine();
const words = ['-c', 'a b', '$HOME', "it's"];
const asTheyAre = words.map((word) => `<${word}>\n`).join('');
const show = () => program('show', 'for word; do echo "<$word>"; done');

/** What the program and its words stand behind in `argv` of such tools. */
const startsRest = (behind: string) =>
  `while [ "$1" != '${behind}' ]; do shift; done; shift; echo "as rabbitmq"; exec "$@"`;

it.each([
  ['runuser', startsRest('--')],
  ['setpriv', startsRest('--')],
  // Its shell is given the words behind the user.
  [
    'su',
    `[ "$*" != "\${*#-s /bin/sh -c }" ] || exit 1; line=$4; ${startsRest('rabbitmq').replace('exec', 'exec sh -c "$line"')}`,
  ],
])('root becomes rabbitmq by %s, whichever is there, and the words stay as they are', async (tool, script) => {
  const host = machine(0);
  show();
  program(tool, script);
  const argv = ['sh', '-c', `${becomeRabbitmq}become_rabbitmq "$@"`, 'rabbitctl', 'show', ...words];
  expect((await host.run(argv)).stdout).toBe(`as rabbitmq\n${asTheyAre}`);
});

it('a login of rabbitmq itself needs neither root nor sudo, as in a container', async () => {
  const host = machine(999, 'rabbitmq');
  show();
  expect(await runAsRabbitmq(host, ['show', ...words])).toMatchObject({ code: 0, stdout: asTheyAre });
});

it('others go by way of root, and are told where that is not allowed', async () => {
  const host = machine();
  await expect(runAsRabbitmq(host, ['show'])).rejects.toThrow('mq1 has no sudo');
  show();
  program('runuser', startsRest('--'));
  program(
    'sudo',
    `case "$2" in -l) exit 0 ;; esac; echo root; ${startsRest('--').replace('echo "as rabbitmq"; ', '')}`,
  );
  expect((await runAsRabbitmq(host, ['show', ...words])).stdout).toBe(`root\nas rabbitmq\n${asTheyAre}`);
});
