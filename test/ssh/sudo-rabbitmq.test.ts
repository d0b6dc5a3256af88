import { expect, it } from 'vitest';
import { becomeRabbitmq, runAsRabbitmq } from '../../src/ssh/sudo.ts';
import { bareMachine } from './bare-machine.ts';

const { machine, program } = bareMachine();
const words = ['-c', 'a b', '$HOME', "it's"];
const asTheyAre = words.map((word) => `<${word}>\n`).join('');
const show = () => program('show', 'for word; do echo "<$word>"; done');

/** Skips the tool's own options, which precede the program and its arguments. */
const startsRest = (behind: string) =>
  `while [ "$1" != '${behind}' ]; do shift; done; shift; echo "as rabbitmq"; exec "$@"`;

it.each([
  ['runuser', startsRest('--')],
  ['setpriv', `[ "$1" != --help ] || { echo ' --reuid <uid>'; exit; }; ${startsRest('--')}`],
  // Its shell gets the arguments after the user name.
  [
    'su',
    `[ "$*" != "\${*#-s /bin/sh -c }" ] || exit 1; line=$4; ${startsRest('rabbitmq').replace('exec', 'exec sh -c "$line"')}`,
  ],
])('root becomes rabbitmq with %s and keeps the arguments unchanged', async (tool, script) => {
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

it('other users go through root, and get an error if sudo refuses', async () => {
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
