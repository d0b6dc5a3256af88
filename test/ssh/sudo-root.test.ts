import { expect, it } from 'vitest';
import { NotPermitted, Unavailable } from '../../src/errors.ts';
import { asRootArgv, runAsRoot } from '../../src/ssh/sudo.ts';
import { bareMachine } from './bare-machine.ts';

const { machine, program } = bareMachine();

it('root runs the program directly with unchanged arguments', async () => {
  const host = machine(0);
  program('show', 'for word; do echo "<$word>"; done; pwd');
  expect((await runAsRoot(host, ['show', 'a b', '$HOME', "it's"])).stdout).toBe("<a b>\n<$HOME>\n<it's>\n/\n");
});

it('other users run it through sudo, which is checked first in an English locale', async () => {
  const host = machine();
  program('sudo', 'case "$2" in -l) exit 0 ;; esac; echo "sudo $LANG$LC_ALL: $*"; exit 3');
  expect(await runAsRoot(host, ['install', 'a b'])).toMatchObject({
    code: 3,
    stdout: 'sudo C.UTF-8: -n -- install a b\n',
  });
});

it.each([
  ['sudo: a password is required', 'sudo on mq1 requires a password to run install'],
  ['Sorry, user ops is not allowed to execute install', 'sudo on mq1 does not allow install'],
])('a refusal says what is missing: %s', async (sudoError, message) => {
  const host = machine();
  program('sudo', `echo '${sudoError}' >&2; exit 1`);
  const refused = runAsRoot(host, ['install']);
  await expect(refused).rejects.toBeInstanceOf(NotPermitted);
  await expect(refused).rejects.toThrow(message);
  await expect(refused).rejects.toMatchObject({ hint: expect.stringContaining(sudoError) });
});

it('reports that sudo is missing', async () => {
  const refused = runAsRoot(machine(), ['install']);
  await expect(refused).rejects.toBeInstanceOf(Unavailable);
  await expect(refused).rejects.toThrow('mq1 has no sudo');
});

it('returns the output and exit code of the program', async () => {
  const host = machine(0);
  program('fails', 'echo "rabbitctl-cannot: not ours" >&2; exit 70');
  expect(await runAsRoot(host, ['fails'])).toMatchObject({ code: 70 });
});

it('the argv is the same for output that is too large to be collected', () => {
  expect(asRootArgv(['tar', '-c']).slice(-3)).toEqual(['rabbitctl', 'tar', '-c']);
});

it('a sudo that prints warnings and its list of rights changes neither stdout nor the exit code', async () => {
  const host = machine();
  const warning = 'echo "sudo: unable to resolve host mq1" >&2';
  program(
    'sudo',
    `${warning}; [ "$2" != -l ] || { echo "$4"; exit 0; }; shift 2; "$@"; code=$?; ${warning}; exit $code`,
  );
  expect(await runAsRoot(host, ['sh', '-c', 'printf own; exit 69'])).toMatchObject({ stdout: 'own', code: 69 });
});
