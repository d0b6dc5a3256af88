import { getCurrentUser } from '../../api/users.ts';
import type { RunFinding } from '../../checks/preflight/verdict.ts';
import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import { TimedOut, UsageError } from '../../errors.ts';
import type { NodeContext } from '../engine/node-turn.ts';
import { isRetryableAfterStart } from '../engine/wait-until.ts';
import { runCtlOrThrow, userExists } from '../steps/node-tool.ts';
import { type Files, pluginsFile } from './files.ts';

/** Creates the user that rabbitctl logs in with on the first node of a new cluster, and takes the lock there. */
export async function createLogin(context: NodeContext): Promise<void> {
  const { member, engine } = context;
  await engine.stopwatch.waiting(() => addAdministrator(member));
  await context.wait(() => getCurrentUser(member.node.api).then(() => true), { helps: isRetryableAfterStart });
  engine.cluster.awaitsInstall = false;
  await engine.lock.take(engine.plan);
}

/** `createLogin` for an abort, which must also work if the HTTP API is unreachable. */
export async function keepFirstNode(context: NodeContext): Promise<void> {
  try {
    await createLogin({ ...context, wait: (ask, options) => context.wait(ask, { ...options, timeout: 5 }) });
  } catch (error) {
    if (!(error instanceof TimedOut)) throw error;
    context.warn(`rabbitctl cannot log in to the node: ${error.message}`);
  }
}

async function addAdministrator(member: QueryableMember): Promise<void> {
  const { login } = member.node;
  const username = (await login?.username()) ?? 'guest';
  if (login === undefined || username === 'guest') throw new UsageError(`${noLogin}: ${loginAdvice}`);
  const command = (await userExists(member, username)) ? 'change_password' : 'add_user';
  await runCtlOrThrow(member, [command, username], await login.password());
  await runCtlOrThrow(member, ['set_user_tags', username, 'administrator']);
  await runCtlOrThrow(member, ['set_permissions', username, '.*', '.*', '.*']);
}

const noLogin = 'the new cluster needs an administrator other than guest';
const loginAdvice = 'log in with --username and a password, or set them in the config file. The run creates that user';

/** Checks that rabbitctl will be able to log in to a first node with these files. Throws if the password is unavailable. */
export async function loginFindings({ name, node }: QueryableMember, files: Files): Promise<readonly RunFinding[]> {
  const { login, api } = node;
  const username = (await login?.username()) ?? 'guest';
  const findings: RunFinding[] = [];
  const block = (problem: string, advice: string) =>
    findings.push({ node: name, level: 'blocker', problem, separator: ': ', advice });
  if (login === undefined || username === 'guest') {
    block(noLogin, loginAdvice);
  } else if (username.startsWith('-')) {
    block(`the node tool would read the user name ${username} as an option`, 'choose another one');
  } else if (!/^\S(.*\S)?$/.test(await login.password())) {
    block(
      `the password of ${username} is empty, has several lines, or begins or ends with a space`,
      'choose another one',
    );
  }
  if (!/\brabbitmq_(\w+_)?management\b/.test(files.get(pluginsFile)?.content ?? '')) {
    block(`its ${pluginsFile} lacks rabbitmq_management`, 'add that plugin');
  }
  const isDefault = /^http:\/\/[^/]*:15672\/?$/.test(api.url);
  if (
    isDefault ||
    [...files.values()].some(({ content }) => /^\s*management\.|\{\s*rabbitmq_management/m.test(content))
  )
    return findings;
  const problem = `rabbitctl will connect to ${api.url}, but a new node serves plain HTTP on port 15672`;
  const advice = 'Unless a proxy forwards there, change the URL or put a rabbitmq.conf on the machine';
  return [...findings, { node: name, level: 'warning', problem, separator: '. ', advice }];
}
