import { CheckFailed } from '../../errors.js';
import type { QueryableMember } from '../member.js';
import type { RunOptions } from '../run-options.js';

type GuestAction = NonNullable<RunOptions['guest']>;

/**
 * True if guest still needs the requested change. Asks the node tool, because the HTTP user may be guest itself. Any
 * non-default password counts as changed. Throws the node tool's errors.
 */
export async function guestNeedsChange(member: QueryableMember, action: GuestAction): Promise<boolean> {
  if (action === 'keep') return false;
  if (action === 'delete') return guestExists(member);
  return (await guestExists(member)) && hasDefaultPassword(member);
}

/** Deletes guest or changes its password, passed on stdin, and verifies the result. Throws CheckFailed. */
export async function applyGuestAction(
  member: QueryableMember,
  action: GuestAction,
  password: () => Promise<string>,
): Promise<void> {
  if (!(await guestNeedsChange(member, action))) return;
  if (action === 'delete') await runCtlOrThrow(member, ['delete_user', 'guest']);
  else await runCtlOrThrow(member, ['change_password', 'guest'], await password());
  if (!(await guestNeedsChange(member, action))) return;
  throw new CheckFailed(
    `user guest is unchanged, although ${member.name} reported that it was ${action === 'delete' ? 'deleted' : 'changed'}`,
    {
      node: member.name,
    },
  );
}

/** Only the node tool's exit code for a refused login means false; other failures throw. */
async function hasDefaultPassword(member: QueryableMember): Promise<boolean> {
  const { code, stdout, stderr } = await runCtl(member, ['authenticate_user', 'guest'], 'guest');
  if (code === 0 || code === loginRefusedCode) return code === 0;
  throw toolError(member, 'authenticate_user', code, stderr.trim() || stdout.trim());
}

const loginRefusedCode = 65;

async function guestExists(member: QueryableMember): Promise<boolean> {
  const { stdout } = await runCtlOrThrow(member, ['list_users', '--quiet', '--no-table-headers']);
  return stdout.split('\n').some((line) => /^guest\s/.test(line));
}

async function runCtlOrThrow(member: QueryableMember, args: readonly string[], input?: string) {
  const output = await runCtl(member, args, input);
  if (output.code === 0) return output;
  throw toolError(member, args[0] ?? '', output.code, output.stderr.trim() || output.stdout.trim());
}

const toolError = ({ name }: QueryableMember, command: string, code: number, hint: string): CheckFailed =>
  new CheckFailed(`rabbitmqctl ${command} failed on ${name} with code ${code}`, { node: name, hint });

function runCtl({ node }: QueryableMember, args: readonly string[], input?: string) {
  return node.tool('rabbitmqctl', args, {
    longnamesFirst: true,
    deadline: 60_000,
    ...(input !== undefined && { input: `${input}\n` }),
  });
}
