import { CheckFailed } from '../../errors.js';
import type { AskedMember } from '../member.js';
import type { RunOptions } from '../run-options.js';

type Wish = NonNullable<RunOptions['guest']>;

/**
 * True if guest still needs the requested change. Asks the node tool, because the HTTP user may be guest itself. Any
 * non-default password counts as changed. Throws the node tool's errors.
 */
export async function guestNeeds(member: AskedMember, wish: Wish): Promise<boolean> {
  if (wish === 'keep') return false;
  if (wish === 'delete') return isThere(member);
  return (await isThere(member)) && hasUsualPassword(member);
}

/** Deletes guest or changes its password, passed on stdin, and verifies the result. Throws CheckFailed. */
export async function dealWithGuest(member: AskedMember, wish: Wish, password: () => Promise<string>): Promise<void> {
  if (!(await guestNeeds(member, wish))) return;
  if (wish === 'delete') await demand(member, ['delete_user', 'guest']);
  else await demand(member, ['change_password', 'guest'], await password());
  if (!(await guestNeeds(member, wish))) return;
  throw new CheckFailed(
    `user guest is unchanged, although ${member.name} reported that it was ${wish === 'delete' ? 'deleted' : 'changed'}`,
    {
      node: member.name,
    },
  );
}

/** Only the node tool's exit code for a refused login means false; other failures throw. */
async function hasUsualPassword(member: AskedMember): Promise<boolean> {
  const { code, stdout, stderr } = await run(member, ['authenticate_user', 'guest'], 'guest');
  if (code === 0 || code === refusedLogin) return code === 0;
  throw failed(member, 'authenticate_user', code, stderr.trim() || stdout.trim());
}

const refusedLogin = 65;

async function isThere(member: AskedMember): Promise<boolean> {
  const { stdout } = await demand(member, ['list_users', '--quiet', '--no-table-headers']);
  return stdout.split('\n').some((line) => /^guest\s/.test(line));
}

async function demand(member: AskedMember, words: readonly string[], input?: string) {
  const output = await run(member, words, input);
  if (output.code === 0) return output;
  throw failed(member, words[0] ?? '', output.code, output.stderr.trim() || output.stdout.trim());
}

const failed = ({ name }: AskedMember, command: string, code: number, hint: string): CheckFailed =>
  new CheckFailed(`rabbitmqctl ${command} failed on ${name} with code ${code}`, { node: name, hint });

function run({ node }: AskedMember, words: readonly string[], input?: string) {
  return node.tool('rabbitmqctl', words, {
    longnamesFirst: true,
    deadline: 60_000,
    ...(input !== undefined && { input: `${input}\n` }),
  });
}
