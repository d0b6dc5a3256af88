import { createHash } from 'node:crypto';
import { CheckFailed } from '../../errors.js';
import { runAsRabbitmq } from '../../ssh/as-rabbitmq.js';
import { runJob } from '../job.js';
import type { Member } from '../member.js';
import type { NodeContext } from '../node-context.js';
import { inspectMachine } from './machine.js';
import { isApplicationRunning } from './own-view.js';

/**
 * Stops the broker, installs the cluster's Erlang cookie and starts the broker. The cookie passes from stdout to stdin,
 * never through argv, a local file or a log. Throws CheckFailed if it cannot be read or written.
 */
export async function installCookie(context: NodeContext): Promise<void> {
  const { member, peers, engine } = context;
  const [from] = peers;
  if (from === undefined) return;
  const [target, source] = await Promise.all([inspectMachine(member, []), inspectMachine(from, [])]);
  if (target.cookie !== source.cookie) {
    await engine.lock.check();
    await runJob(context, 'stop', member.service.stopArgv);
    await copyCookie({ from, sha256: source.cookie }, member);
    context.note(`now has the Erlang cookie of ${from.name}`);
  }
  // Also covers an earlier attempt that ended between stop and start.
  if ((await member.service.probe()).service !== 'active') await runJob(context, 'start', member.service.startArgv);
  await context.wait(async () => (await isApplicationRunning(member)) || 'RabbitMQ is starting', { every: 1000 });
}

/**
 * Copies the cookie between two machines through this one, verified against the hash that the source reports. Throws
 * CheckFailed and the errors of `runAsRabbitmq`.
 */
export async function copyCookie(
  { from, sha256 }: { readonly from: Member; readonly sha256: string | undefined },
  to: Member,
): Promise<void> {
  const read = await runAsRabbitmq(from.node.host, ['cat', cookieFile], { deadline: 30_000 });
  if (read.code !== 0 || createHash('sha256').update(read.stdout).digest('hex') !== sha256) {
    const hint = read.stderr.trim() || 'The value received does not match the cookie file on that machine.';
    throw new CheckFailed(`the cookie of ${from.name} cannot be read`, { node: from.name, hint });
  }
  const argv = ['sh', '-c', writeCookieScript, 'rabbitctl', cookieFile];
  const written = await runAsRabbitmq(to.node.host, argv, { input: read.stdout, deadline: 30_000 });
  if (written.code !== 0) {
    throw new CheckFailed(`the cookie cannot be written on the machine of ${to.name}`, {
      node: to.name,
      hint: written.stderr.trim(),
    });
  }
}

const cookieFile = '/var/lib/rabbitmq/.erlang.cookie';

// Writes atomically; the file is never readable by other users.
const writeCookieScript = `
umask 077
rm -f "$1.new" && cat > "$1.new" && chmod 400 "$1.new" && mv -f "$1.new" "$1"
`;
