import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo } from '../cli/declaration/access.ts';
import { commandOption } from '../cli/flags/command-option.ts';
import { flag, option, optional, rabbitctlOnly, takes, text } from '../cli/flags/input.ts';
import { reachReport } from '../cluster/connect-report.ts';
import { addMembers, type Login, logIn, nameFromUrl, tryMembers, type WithEntry } from '../cluster/first-contact.ts';
import { isLoopback, splitUrl } from '../config/addresses.ts';
import { configPath } from '../config/config-file.ts';
import { EditableConfig } from '../config/editable-config.ts';
import { overridingVariable, readVariable } from '../config/flags-and-env.ts';
import { definedKeys, describeEntry, saveEntry } from '../config/new-entry.ts';
import { type CliError, DataError, UsageError } from '../errors.ts';
import { folded } from '../format/prose.ts';
import { type Result, value } from '../format/result.ts';
import { visible } from '../format/visible.ts';
import { commandHere, lines } from '../text/advice.ts';
import { nearest } from '../text/nearest.ts';

export default class Connect extends BaseCommand<typeof Connect> {
  static override readonly section = 'help';
  static override summary = 'Logs in to a cluster, tries HTTP and SSH to each member, and saves it in the config file';
  static override needs: Needs = { via: 'cluster', lines: [httpTo('one node', 'management')] };
  static override hasData = false;
  static override takesOutput = false;
  static override showsDryRun = true;
  static override guide = 'docs/connect.md';
  static readonly explainsLogin = true;
  static override args = {
    address: optional(text('URL of the management UI, or a host name; default: --url or RABBITCTL_URL')),
  };
  static override flags = {
    name: rabbitctlOnly(option('name of the cluster in the config file; default: the host name')),
    vhost: rabbitctlOnly(option('virtual host for later commands that have no -p', 'p')),
    'password-env': rabbitctlOnly(takes('VARIABLE', option('variable that has the password, now and later'))),
    'password-command': rabbitctlOnly(takes('COMMAND', commandOption('program that prints the password'))),
    'token-command': rabbitctlOnly(takes('COMMAND', commandOption('program that prints a bearer token'))),
    exec: rabbitctlOnly(takes('COMMAND', commandOption("prefix that runs a command in a node's container"))),
    'port-forward': rabbitctlOnly(flag('with a kubectl prefix: send HTTP through kubectl port-forward')),
  };
  static override examples = [
    'rabbitctl connect https://mq1:15671 --name prod',
    'rabbitctl connect mq1 --name prod -p shop --username ops --password-file FILE --ca ca.pem --ssh deploy@mq1',
    "rabbitctl connect localhost --name dev --exec 'docker exec -i rabbitmq'",
  ];

  override withoutSettings(): boolean {
    return true;
  }

  override validate(): void {
    const { flags, args } = this;
    const secrets = ['password-file', 'password-stdin', 'password-env', 'password-command', 'token-file'] as const;
    const [one, other] = [...secrets, 'token-command' as const].filter((name) => flags[name]);
    if (other) throw new UsageError(`--${one} and --${other} cannot be combined`, { hint: 'Omit one of them.' });
    if (flags.cluster !== undefined || flags.node !== undefined || (flags.url !== undefined && args.address))
      throw new UsageError('connect takes one address, and neither -C nor -n', {
        hint: `For example: ${Connect.examples[0]}`,
      });
    if (flags.name !== undefined && !/^[\p{L}\p{N}][\p{L}\p{N}_.-]{0,99}$/u.test(flags.name))
      throw new UsageError('--name takes letters, digits, "_", "." and "-", and begins with a letter or digit');
  }

  async run(): Promise<Result> {
    const { args, flags, env, ask, firstLine } = this.context;
    const typed = args.address ?? flags.url;
    const address = typed ?? readVariable(env, 'RABBITCTL_URL');
    const urls = urlsOf(address, flags.ca ?? flags.cert ?? flags['server-name']);
    const addresses = urls.map((url) => splitUrl(url, (why) => new UsageError(`the address ${why}`)).url);
    const name = flags.name ?? nameFromUrl(addresses[0] ?? '');
    const file = await EditableConfig.open(configPath(flags, env));
    const config = await file.parse();
    if (config.clusters.has(name) && !flags['dry-run']) await this.#confirmReplacing(name, file.file);

    // Variables with the address of another cluster must not get into this entry.
    const given = typed === undefined ? env : { ...env, RABBITCTL_URL: undefined, RABBITCTL_SSH: undefined };
    const entry = await describeEntry({ ...flags, url: urls[0] }, given, config, { ask, firstLine });
    const use: WithEntry = async (keys, work) => {
      const api = { ...keys.api, ...(entry.secret && { [`${entry.secret.key}_env`]: secretVariable }) };
      const trial = await (await file.withCluster(name, definedKeys({ ...keys, api }))).parse();
      // Only a user who has asked for SSH expects its prompts.
      const sshMayPrompt = Boolean(keys.api.tunnel) || flags.ssh !== undefined;
      const secrets = { [secretVariable]: entry.secret?.text };
      const cluster = await this.context.trialCluster({ config: trial, cluster: name, secrets, sshMayPrompt });
      return work(cluster).finally(() => cluster.close());
    };
    const { tunnel = config.defaults.api.tunnel?.value, port_forward: isForwarded } = entry.keys.api;
    const login = await logIn(addresses, entry.keys, use, async (url, failure) => {
      const isPrivate = url.startsWith('https:') || isLoopback(new URL(url).hostname) || tunnel || isForwarded;
      if (!isPrivate && !/^\s*http:\/\//i.test(address ?? '')) await this.#confirmPlainHttp(url, failure);
    });
    const vhost = defaultVhost(flags.vhost, login);
    const keys = await addMembers(login, { vhost, ...entry.keys }, use);
    const members = await use(keys, tryMembers);
    const typing = (...words: string[]) =>
      commandHere(['rabbitctl', ...(flags.config === undefined ? [] : ['--config', flags.config]), ...words]);
    const way = (keys.api_only ?? config.defaults.general.apiOnly?.value) ? undefined : flags.exec ? 'exec' : 'SSH';
    const report = [
      ...reachReport(login, members, way, flags['dry-run'] ? undefined : typing('-C', name, 'doctor'), (...words) =>
        typing('-C', name, '--username', 'ADMINISTRATOR', ...words),
      ),
      '',
    ];
    if (flags['dry-run'])
      return value(folded([...report, `This would be saved as ${name} in ${file.file}.`].join('\n')));

    const saved = await saveEntry(file.file, name, { ...entry, keys }, env);
    const variable = keys.api.password_env ?? keys.api.token_env;
    const isDefault = saved.config.default?.value === name;
    const override = isDefault ? overridingVariable(env, name) : undefined;
    const outcome = [
      `Saved ${name} in ${file.file}${isDefault ? ' as the default cluster' : ''}.`,
      saved.secretFile && `Only you can read its ${entry.secret?.key} file, ${saved.secretFile}.`,
      saved.unusedFile && `It no longer uses ${saved.unusedFile}.`,
      variable && `Later commands need the variable ${variable} too.`,
      vhost !== undefined && `Commands without -p use the virtual host "${visible(vhost)}".`,
      override && `${override} is set, and overrides the default. Unset it to use ${name}.`,
      isDefault ? `Next: ${typing('list_queues')}` : `To make it the default: ${typing('use-cluster', name)}`,
    ];
    return value(folded([...report, ...outcome.filter(Boolean)].join('\n')));
  }

  async #confirmReplacing(name: string, file: string): Promise<void> {
    const { flags, ask } = this.context;
    if (flags.yes) return;
    if (isYes(await ask?.(`The cluster ${name} is already in ${file}.\nReplace all its settings? [y/N] `))) return;
    throw new UsageError(`the cluster ${name} is already in ${file}, so nothing was changed`, {
      hint: 'Choose another name with --name, or add --yes to replace all its settings.',
    });
  }

  /** --yes is no agreement. Whoever can block the TLS port must not get the password for it. */
  async #confirmPlainHttp(url: string, failure: CliError | undefined): Promise<void> {
    const { flags, ask } = this.context;
    const risk = `${url} has no TLS, so others on the network could read the login, now and at every later command.`;
    const question = lines(failure && `TLS failed: ${failure.message}`, risk, 'Use it anyway? [y/N] ');
    if (!flags.yes && isYes(await ask?.(question))) return;
    const hint = lines(
      `The login was not sent, and nothing was saved. ${risk}`,
      `To use it anyway, repeat the command with ${url} as the address. To go through SSH instead, add --tunnel.`,
    );
    throw failure ? Object.assign(failure, { hint }) : new UsageError('plain HTTP needs a typed http://', { hint });
  }
}

const isYes = (answer = ''): boolean => /^y(es)?$/i.test(answer.trim());

/** Holds a typed secret during the trial. No program inherits it. */
const secretVariable = 'the typed secret';

/** For a host or node name, the usual addresses with and without TLS. Throws UsageError. */
function urlsOf(address: string | undefined, tlsOption: string | undefined): readonly string[] {
  if (!address?.trim() || address.includes('{host}'))
    throw new UsageError('connect needs the address of one node', { hint: `For example: ${Connect.examples[0]}` });
  const host = /^(?:rabbit[\w-]*@)?([\w.-]+|\[[\da-f:]+\])\/?$/i.exec(address.trim())?.[1];
  if (host === undefined) return [address];
  return [`https://${host}:15671`, ...(tlsOption === undefined ? [`http://${host}:15672`] : [])];
}

/** A user who sees only one virtual host needs no -p. Throws DataError for one that the user cannot see. */
function defaultVhost(wanted: string | undefined, { vhosts, user }: Login): string | undefined {
  if (wanted === undefined) return vhosts.length === 1 && vhosts[0] !== '/' ? vhosts[0] : undefined;
  if (vhosts.includes(wanted)) return wanted;
  const meant = nearest(wanted, vhosts);
  throw new DataError(visible(`user "${user.name}" sees no virtual host "${wanted}", so nothing was saved`), {
    hint: meant === undefined ? 'Check its name, or omit -p.' : visible(`Did you mean "${meant}"?`),
  });
}
