import type { Node } from '../../cluster/cluster.ts';
import { asUnknown, CliError, Interrupted } from '../../errors.ts';
import { type BrokerProbe, nodeBroker } from '../../machines/broker/broker-service.ts';
import { withoutColours } from '../../machines/containers/container-log.ts';
import type { Container } from '../../ssh/container.ts';
import { script } from '../../ssh/script.ts';
import { runAsOwner } from '../../ssh/sudo.ts';
import { attempt, type DoctorItem, ok, skipped } from '../doctor-item.ts';
import { withoutResult } from '../facts/node-queries.ts';
import { type ClockOffset, clockOffset } from './clock.ts';
import { type DeadContainer, explainContainer, readConsoleTail } from './container.ts';
import { type Descriptors, descriptorsIn } from './descriptors.ts';
import { needrestartIn } from './needrestart.ts';
import { type StaleName, staleNameIn } from './own-name.ts';

/** The facts about a node that could be collected from its machine. */
export interface InspectedMachine {
  /** Results of the access checks: SSH login, then root. */
  readonly items: readonly DoctorItem[];
  readonly container?: Container;
  /** Set if the container could not be entered because it does not run. */
  readonly dead?: DeadContainer;
  readonly probe?: BrokerProbe;
  readonly facts?: InspectedFacts;
  readonly clock?: ClockOffset;
  readonly log?: string;
  /** The checks whose probe failed, with the reason. */
  readonly unanswered?: readonly DoctorItem[];
}

/** Missing facts are undefined. */
export interface InspectedFacts {
  /** Where the broker has its files. Default: the layout of the packages. */
  readonly layout?: Layout;
  /** The directory of an unpacked archive that the broker runs from. */
  readonly archive?: string;
  /** The program epmd was not found, so `epmd` says nothing. */
  readonly lacksEpmd?: boolean;
  /** No epmd answers on the machine itself. */
  readonly isEpmdStopped?: boolean;
  /** epmd accepts a connection, but gives no answer. */
  readonly isEpmdHanging?: boolean;
  /** Owner and mode, such as `rabbitmq 400`. */
  readonly cookieOwner: string | undefined;
  /** SHA-256, used only for comparison. */
  readonly cookieHash: string | undefined;
  /** The variable or option that sets the cookie in place of the file. */
  readonly cookieSetting?: string;
  /** When the cookie file last changed: seconds since 1970, on that machine's clock. */
  readonly cookieChangedAt?: number | undefined;
  readonly descriptors?: Descriptors | undefined;
  /** The unit that needrestart would restart by itself. */
  readonly needrestart?: string | undefined;
  readonly staleName?: StaleName | undefined;
  /** Version of the archive, or of the fully or partly installed package. */
  readonly version: string | undefined;
  /** The dpkg status after an interrupted installation, such as `half-configured`. */
  readonly halfInstalled?: string | undefined;
  /** Names and ports registered with epmd: `rabbit` → 25672. */
  readonly epmd: ReadonlyMap<string, number>;
  readonly diskFree: number | undefined;
  readonly diskPercent: number | undefined;
}

export interface Layout {
  readonly user: string;
  readonly cookieFile: string;
  readonly environmentFile: string;
  readonly logDirectory: string;
}

/** Inspects a node's machine or container without changing anything. */
export async function inspectMachine(node: Node, apiOnly: boolean): Promise<InspectedMachine> {
  const found = await inspectHost(node, apiOnly);
  const { container } = node.host;
  if (container === undefined) return found;
  // A container that crashes may end between two probes.
  const mayBeDead = !apiOnly && (found.probe?.service !== 'active' || found.unanswered?.length !== 0);
  const dead = mayBeDead ? await explainContainer(container).catch(asUnknown) : undefined;
  const items = dead === undefined ? found.items : [skipped('SSH', 'not possible while it does not run')];
  const labelled = items.map((item) => (item.name === 'SSH' ? { ...item, label: 'exec' } : item));
  return { ...(dead === undefined ? found : { dead }), container, items: labelled };
}

async function inspectHost({ host, name }: Node, apiOnly: boolean): Promise<InspectedMachine> {
  const entered = host.container ? `enters ${host.name}` : `login to ${host.name}`;
  if (apiOnly) return { items: [skipped('SSH', '--api-only: nothing is run on the machines')] };
  const login = await attempt(
    'SSH',
    () => host.run(['true'], { deadline: 30_000 }),
    () => ok('SSH', host.name === 'this machine' ? 'not needed: the node is on this machine' : entered),
  );
  if (login.value === undefined) return { items: [login.item] };
  const root = await attempt(
    'root',
    () => runAsOwner(host, ['sh', '-c', accessScript, 'rabbitctl', name], { deadline: 30_000 }),
    ({ stdout }) => describeAccess(stdout),
  );
  if (root.value === undefined) return { items: [login.item, root.item] };
  const unanswered: DoctorItem[] = [];
  // The other probes may still succeed.
  const unlessFailed = <T>(checks: readonly string[], work: Promise<T>) =>
    work.catch((error: unknown) => {
      if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
      unanswered.push(...checks.map((check) => withoutResult(check, error)));
      return undefined;
    });
  const [probe, facts, clock, log] = await Promise.all([
    unlessFailed(['service'], nodeBroker(host, name).probe()),
    unlessFailed(
      ['package', 'cookie', 'disk', 'epmd'],
      runAsOwner(host, ['sh', '-c', factsScript, 'rabbitctl', name], { deadline: 30_000 }).then(({ stdout }) =>
        parseFacts(name, stdout),
      ),
    ),
    unlessFailed(['clock'], clockOffset(host)),
    unlessFailed(['log'], readLogTail({ host, name }, true)),
  ]);
  return {
    items: [login.item, root.item],
    unanswered,
    ...(probe && { probe }),
    ...(facts && { facts }),
    ...(clock && { clock }),
    ...(log !== undefined && { log }),
  };
}

const accessScript = script('checks/machine/scripts/access.sh');

function describeAccess(output: string): DoctorItem {
  const [kind, user] = output.trim().split(' ');
  if (kind === '') return ok('root', 'without a password');
  if (kind === 'owner') return ok('root', `not needed: ${user} owns the broker`);
  return skipped('root', `not available: only the brokers of ${user} are checked`);
}

const factsScript = script('checks/machine/scripts/machine-facts.sh');

function parseFacts(node: string, text: string): InspectedFacts {
  const lines = text.split('\n').map((line) => line.split(/=(.*)/s).slice(0, 2));
  const facts: Readonly<Record<string, string | undefined>> = Object.fromEntries(lines);
  const names = lines.filter(([key]) => key === 'Epmd').map(([, value = '']) => value.split(' '));
  const number = (value: string | undefined) => (value === undefined || value === '' ? undefined : Number(value));
  const free = number(facts.DiskFree);
  const {
    User: user,
    CookieFile: cookieFile = '',
    EnvironmentFile: environmentFile = '',
    LogDirectory: logDirectory = '',
  } = facts;
  return {
    ...(user && { layout: { user, cookieFile, environmentFile, logDirectory } }),
    ...(facts.Archive && { archive: facts.Archive }),
    ...(facts.EpmdMissing && { lacksEpmd: true }),
    ...(facts.EpmdState === 'absent' && !facts.EpmdMissing && { isEpmdStopped: true }),
    ...(facts.EpmdState === 'hangs' && { isEpmdHanging: true }),
    cookieOwner: facts.CookieOwner || undefined,
    cookieHash: facts.CookieHash || undefined,
    ...(facts.CookieSetting && { cookieSetting: facts.CookieSetting }),
    cookieChangedAt: number(facts.CookieChanged),
    descriptors: descriptorsIn(text),
    needrestart: needrestartIn(text),
    staleName: staleNameIn(node, text),
    ...parsePackage(facts),
    epmd: new Map(names.map(([name = '', port]) => [name, Number(port)])),
    diskFree: free === undefined ? undefined : free * 1024,
    diskPercent: number(facts.DiskPercent),
  };
}

/** dpkg still lists the version of a removed package. A package that awaits triggers counts as installed. */
function parsePackage({
  Package: state = 'installed',
  Version: version = '',
}: Readonly<Record<string, string | undefined>>): Pick<InspectedFacts, 'version' | 'halfInstalled'> {
  if (version === '' || ['config-files', 'not-installed'].includes(state))
    return { version: undefined, halfInstalled: undefined };
  return { version, halfInstalled: /^(half-|unpacked)/.test(state) ? state : undefined };
}

/**
 * Returns the tail of a broker's output: the systemd journal or the container's log, its newest log files, its stdout.
 * Throws the errors of `runAsOwner`. A container needs only one of its two sources. With `needsLines`, it throws
 * unless that source has lines.
 */
export async function readLogTail(node: Pick<Node, 'host' | 'name'>, needsLines = false): Promise<string> {
  const { container } = node.host;
  if (container === undefined) return readLogFiles(node);
  const reads = [readConsoleTail(container), readLogFiles(node)];
  const texts = await Promise.all(reads.map((read) => read.catch(asUnknown)));
  const text = texts.join('');
  if (needsLines ? text.trim() === '' : texts.every((one) => one === undefined)) await Promise.all(reads);
  return text;
}

async function readLogFiles({ host, name }: Pick<Node, 'host' | 'name'>): Promise<string> {
  const { stdout } = await runAsOwner(host, ['sh', '-c', logScript, 'rabbitctl', name], { deadline: 30_000 });
  return withoutColours(stdout);
}

const logScript = script('checks/machine/scripts/log-tail.sh');
