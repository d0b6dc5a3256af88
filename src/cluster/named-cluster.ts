import { LoginRefused, LoopbackOnly } from '../api/errors.ts';
import { hostOf } from '../config/addresses.ts';
import type { Setting } from '../config/layer.ts';
import type { NodeSettings } from '../config/node-settings.ts';
import { Passwords, Tokens } from '../config/secrets.ts';
import type { Detour, ProcessContext, Settings } from '../config/settings.ts';
import { asUnknown, CliError, ConfigError } from '../errors.ts';
import type { Cluster } from './cluster.ts';
import { compareIdentities, type Identity, identityOnMachine, identityOverHttp, type Likeness } from './identity.ts';
import { openCluster } from './open.ts';

/** The settings to use, and a context whose hooks check each address that has not answered yet. */
export interface GuardedRoute {
  readonly settings: Settings;
  readonly context: ProcessContext;
}

/**
 * Makes sure that an address from the environment leads to the cluster that the user has named. HTTP is checked now, or
 * else as soon as it answers. A machine is checked before its first program. Throws ConfigError for another cluster.
 */
export async function guardNamedCluster(
  settings: Settings,
  detour: Detour,
  given: ProcessContext,
  onlyReads: boolean,
): Promise<GuardedRoute> {
  const context = { ...given, credentials: { passwords: new Passwords(given), tokens: new Tokens(given) } };
  const check = new DetourCheck(settings, detour, context, onlyReads);
  const { direct, variables } = detour;
  const [target] = settings.nodes;
  const isOwnUrl = check.own.some((node) => apiPlace(node) === apiPlace(target));
  const isOwnMachine =
    check.own.some((node) => machinePlace(node) === machinePlace(target)) ||
    (isOwnUrl && target.ssh.host.origin === 'host of the URL');
  const first = isOwnUrl ? 'member' : await check.overHttp();
  if (first === 'undecided') {
    const names = variables.map(({ origin }) => variableName(origin)).join(' and ');
    context.warn(
      `Ignoring ${names}, and using the address of ${settings.entry} from the config file. ` +
        'rabbitctl can confirm that both addresses lead to one cluster only if the user has the tag monitoring and the management statistics are on.',
    );
    return { settings: direct, context };
  }
  const checkApi = untilPassed(async () => {
    const verdict = await check.overHttp();
    if (verdict === 'undecided') throw check.refusal('api', false);
    if (verdict !== 'member') throw verdict;
  });
  // Other members have addresses of their own, and stay within reach while this one is silent.
  const urls = settings.nodes.map(({ api }) => api.url.value);
  const checkMachine = untilPassed(() => check.onMachine());
  return {
    settings,
    context: {
      ...context,
      isDetoured: !isOwnUrl,
      ...(first !== 'member' && {
        beforeRequest: async (url: string) => (urls.includes(url) ? checkApi() : undefined),
      }),
      ...(!isOwnMachine && {
        beforeProgram: async ({ name }: NodeSettings) =>
          name.value === target.name.value ? checkMachine() : undefined,
      }),
    },
  };
}

/** Callers share one check. After a failure the next caller asks again, because a node may have come up. */
function untilPassed(check: () => Promise<void>): () => Promise<void> {
  let checking: Promise<void> | undefined;
  return () => {
    checking ??= check().catch((error: unknown) => {
      checking = undefined;
      throw error;
    });
    return checking;
  };
}

type Channel = 'api' | 'ssh';

/** Compares what answers at the address of a variable with what answers at the addresses of the cluster's entry. */
class DetourCheck {
  /** The entry's nodes without the variables, also those that -n leaves out. */
  readonly own: Settings['nodes'];

  private readonly settings: Settings;
  private readonly detour: Detour;
  private readonly context: ProcessContext;
  private readonly onlyReads: boolean;

  constructor(settings: Settings, detour: Detour, context: ProcessContext, onlyReads: boolean) {
    this.settings = settings;
    this.detour = detour;
    this.context = context;
    this.onlyReads = onlyReads;
    const { nodes, listedNames, forMember } = detour.direct;
    this.own = [...nodes, ...listedNames.filter((name) => nodes.every((n) => n.name.value !== name)).map(forMember)];
  }

  /** Returns the error of an address that tells nothing. `undecided` means that the entry's address answers too. */
  async overHttp(): Promise<'member' | 'undecided' | CliError> {
    const seen = await this.#using(this.settings, ({ nodes }) =>
      Promise.any(nodes.map(({ address }) => identityOverHttp(address))).catch(({ errors }: AggregateError) => {
        asUnknown(errors[0]);
        return errors[0] as CliError;
      }),
    );
    if (seen instanceof CliError && !isWrongLogin(seen)) return seen;
    const likeness = await this.#askOwnApis(seen);
    if (likeness === 'different') throw this.refusal('api', true);
    if (seen instanceof CliError) return seen;
    if (likeness === 'unknown') return 'undecided';
    if (likeness === undefined) await this.#judgeWithoutApi('api', seen);
    return 'member';
  }

  async onMachine(): Promise<void> {
    const seen = await this.#using(this.settings, async (cluster) => identityOnMachine(await cluster.target()));
    const likeness = await this.#askOwnApis(seen, false);
    if (likeness === 'different') throw this.refusal('ssh', true);
    if (likeness !== 'same') await this.#judgeWithoutApi('ssh', seen);
  }

  /** Undefined if no address of the entry answers. With `sharesLogin`, a login that only one side accepts decides. */
  #askOwnApis(seen: Identity | CliError, sharesLogin = true): Promise<Likeness | undefined> {
    const usesTls = this.settings.nodes[0].api.url.value.startsWith('https:');
    const { listedNames } = this.detour.direct;
    const ask = async ({ address }: Cluster['nodes'][number], index: number): Promise<Likeness | undefined> => {
      const isGuess = hasGuessedUrl(this.own[index] as NodeSettings);
      // The user has never agreed to send the login without TLS.
      if (isGuess && usesTls) return undefined;
      try {
        const own = await identityOverHttp(address);
        // Another broker of that machine may have the usual port.
        const isListed = [own.node, ...(own.members ?? [])].some((name) => listedNames.includes(name));
        if (isGuess && listedNames.length > 0 && !isListed) return undefined;
        return seen instanceof CliError ? 'different' : compareIdentities(seen, own);
      } catch (error) {
        return sharesLogin && isWrongLogin(error) && !(seen instanceof CliError) ? 'different' : asUnknown(error);
      }
    };
    const askAll = async ({ nodes }: Cluster): Promise<Likeness | undefined> => {
      const answers = nodes.map(ask);
      const proofs = answers.map(async (answer) => ((await answer) === 'same' ? 'same' : Promise.reject()));
      if (await Promise.any(proofs).catch(() => undefined)) return 'same';
      const all = await Promise.all(answers);
      return all.includes('different') ? 'different' : all.find((likeness) => likeness !== undefined);
    };
    return this.#using(this.#ownSettings(this.own), askAll, { ...this.context, connectDeadline: 3000 });
  }

  /** The reason for a tunnel is often that the entry's API cannot be reached. Its machine may be. */
  async #judgeWithoutApi(channel: Channel, seen: Identity): Promise<void> {
    const { listedNames, apiOnly, forMember } = this.detour.direct;
    const known = [seen.node, ...(seen.members ?? [])].find((name) => listedNames.includes(name));
    const member = known === undefined ? this.own[0] : forMember(known);
    const { origin } = channel === 'api' ? member.api.url : member.ssh.host;
    const isLacking = ['built in', 'host of the URL'].includes(origin);
    // Without a URL, the entry means the host in a node's name. The variable may add the scheme and the port.
    const { hostname } = new URL(this.settings.nodes[0].api.url.value);
    if (channel === 'api' && isLacking && known === seen.node && hostname === hostOf(known)) return;
    const isUndescribed = isLacking && listedNames.length === 0;
    if (!apiOnly.value && !(isUndescribed && this.onlyReads)) {
      const own = await this.#using(
        this.#ownSettings([member]),
        async (cluster) => identityOnMachine(await cluster.target()),
        { ...this.context, askSecret: undefined },
      ).catch(asUnknown);
      const likeness = own && compareIdentities(seen, own);
      if (likeness === 'different') throw this.refusal(channel, true);
      if (likeness === 'same') return;
    }
    const isUnlisted = listedNames.length > 0 && known === undefined && seen.members !== undefined;
    if (!isUndescribed) throw this.refusal(channel, isUnlisted);
  }

  refusal(channel: Channel, isCertain: boolean): ConfigError {
    const { entry, cluster, nodes } = this.settings;
    const { variables } = this.detour;
    const [wanted, option] = channel === 'api' ? ['RABBITCTL_URL', '--url'] : ['RABBITCTL_SSH', '--ssh'];
    const variable = variables.find(({ origin }) => variableName(origin) === wanted) ?? variables[0];
    const name = variableName(variable.origin);
    const place = (node: NodeSettings): Setting<string> =>
      channel === 'api' ? node.api.url : { value: sshAddress(node), origin: node.ssh.host.origin };
    const [used, own] = [place(nodes[0]), place(this.own[0])];
    const ownOrigin = own.origin.includes(' in ') ? own.origin : this.detour.entryOrigin;
    const goal = `${channel === 'ssh' ? 'a machine of ' : ''}the cluster ${entry}`;
    const meant = name === 'RABBITCTL_NODE' ? '-n' : name === wanted ? option : undefined;
    const next = meant ? `If you mean that address, give it with ${meant} instead.` : 'Or select the node with -n.';
    return new ConfigError(
      isCertain ? `${name} does not lead to ${goal}` : `cannot confirm that ${name} leads to ${goal}`,
      {
        hint: [
          `${name} leads ${channel === 'ssh' ? 'SSH ' : ''}to ${used.value} (${variable.origin}).`,
          `${entry}${cluster.origin.includes('RABBITCTL_CLUSTER') ? ', which RABBITCTL_CLUSTER names,' : ''} is at ${own.value} (${ownOrigin}).`,
          ...(isCertain
            ? []
            : [`${entry} does not show its identity there, and two clusters can have equal node names.`]),
          `Unset ${name} to use ${entry}. ${next}`,
        ].join('\n'),
      },
    );
  }

  /** A silent address delays every command by this timeout, so a command that only reads waits less. */
  #ownSettings(nodes: Settings['nodes']): Settings {
    return { ...this.detour.direct, nodes, timeout: { value: this.onlyReads ? 3 : 15, origin: 'built in' } };
  }

  async #using<T>(settings: Settings, ask: (cluster: Cluster) => Promise<T>, context = this.context): Promise<T> {
    const cluster = openCluster(settings, context);
    try {
      return await ask(cluster);
    } finally {
      await cluster.close();
    }
  }
}

/** All members have the same users, but they accept guest only from their own machine. */
const isWrongLogin = (error: unknown): boolean =>
  error instanceof LoginRefused && !(error instanceof LoopbackOnly) && error.credentialsGiven;

const hasGuessedUrl = ({ api: { url } }: NodeSettings): boolean =>
  url.origin === 'built in' && url.value.endsWith(':15672');

const variableName = (origin: string): string => origin.replace('environment ', '');

const sshAddress = ({ ssh: { host, port } }: NodeSettings): string =>
  `${host.value ?? 'this machine'}${port.value === undefined ? '' : `:${port.value}`}`;

const machinePlace = (node: NodeSettings): string => JSON.stringify([sshAddress(node), node.ssh.exec.value]);

const apiPlace = (node: NodeSettings): string =>
  JSON.stringify([node.api.url.value, node.api.tunnel.value && machinePlace(node)]);
