import { declareLink, updateUpstream } from '../changes/links.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { duration, flag, oneOf, option, text } from '../cli/flags/input.ts';
import {
  checkLinkFlags,
  checkLogin,
  inUnitsOf,
  type LinkEnd,
  linkFlags,
  passwordFileOption,
  uriOption,
  urisWithPasswords,
} from '../cli/flags/links.ts';
import { checkNewName, count } from '../cli/flags/topology.ts';
import { UsageError } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { commandToType } from '../text/advice.ts';

export default class DeclareUpstream extends BaseCommand<typeof DeclareUpstream> {
  static override readonly section = 'parameters';
  static override summary = 'Declares a federation upstream, from which exchanges and queues can receive messages';
  static override needs: Needs = { via: 'http', tag: 'policymaker', plugin: 'rabbitmq_federation' };
  static override hasData = false;
  static override guide = 'docs/definitions.md';
  static override args = { name: text('name of the upstream') };
  static override flags = {
    uri: uriOption('upstream broker'),
    'upstream-password-file': passwordFileOption('uri'),
    exchange: option("upstream exchange; default: the federated exchange's name"),
    queue: option("upstream queue; default: the federated queue's name"),
    'max-hops': count('number of exchange links that a message may cross; default 1', 32_767),
    expires: duration("how long the upstream keeps an exchange link's queue after the link is lost", undefined),
    'message-ttl': duration("how long a message may wait in an exchange link's queue", undefined),
    'trust-user-id': flag('keep the user_id of messages'),
    'resource-cleanup-mode': oneOf(
      'when an exchange link deletes its upstream queue (without --uri, an existing upstream keeps its other settings)',
      ['default', 'never'],
      undefined,
    ),
    ...linkFlags,
  };
  static override examples = [
    'rabbitctl declare_upstream west --uri amqps://link@west.example.com/shop --upstream-password-file west.txt',
    'rabbitctl declare_upstream west --resource-cleanup-mode never',
  ];

  override validate(): void {
    checkNewName(this.args.name);
    checkLinkFlags(this.flags);
    if (!this.#changesOnlyMode()) checkLogin(this.#end());
  }

  override banner(): Banner {
    return `${this.#changesOnlyMode() ? 'Updating' : 'Declaring'} federation upstream "${this.args.name}" in vhost "${this.flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { cluster, args, flags, stdin, note } = this.context;
    const mode = { 'resource-cleanup-mode': flags['resource-cleanup-mode'] };
    if (this.#changesOnlyMode()) {
      await updateUpstream(cluster.api, flags.vhost, args.name, mode);
      return nothing;
    }
    const [uri] = await urisWithPasswords([this.#end()], stdin);
    const settings = {
      uri,
      exchange: flags.exchange,
      queue: flags.queue,
      'max-hops': flags['max-hops'],
      expires: inUnitsOf(1, flags.expires),
      'message-ttl': inUnitsOf(1, flags['message-ttl']),
      'trust-user-id': flags['trust-user-id'],
      'prefetch-count': flags.prefetch,
      'ack-mode': flags['ack-mode'],
      'reconnect-delay': inUnitsOf(1000, flags['reconnect-delay']),
      ...mode,
    };
    const isStored = await declareLink(
      cluster.api,
      { kind: 'upstream', vhost: flags.vhost, name: args.name, settings },
      flags.replace,
    );
    if (isStored && !flags.quiet && !flags.silent) {
      const definition = JSON.stringify({ 'federation-upstream': args.name });
      const applyTo = flags.queue === undefined ? 'exchanges' : 'queues';
      const setPolicy = commandToType('set_policy', ['NAME', 'PATTERN', definition], {
        vhost: flags.vhost,
        'apply-to': applyTo,
      });
      note(`Messages flow when a policy uses the upstream. To set one: ${setPolicy}`);
    }
    return nothing;
  }

  /** Any other setting needs --uri, because it would be ignored here. */
  #changesOnlyMode(): boolean {
    const { flags } = this;
    const others = [
      'uri',
      'upstream-password-file',
      'exchange',
      'queue',
      'max-hops',
      'expires',
      'message-ttl',
      'prefetch',
      'reconnect-delay',
    ] as const;
    const hasOthers =
      others.some((name) => flags[name] !== undefined) ||
      flags['trust-user-id'] ||
      flags['if-not-exists'] ||
      flags['ack-mode'] !== 'on-confirm';
    return flags['resource-cleanup-mode'] !== undefined && !hasOthers;
  }

  #end(): LinkEnd {
    const { uri, 'upstream-password-file': passwordFile } = this.flags;
    if (uri === undefined)
      throw new UsageError('--uri must be given', { hint: 'Example: --uri amqps://USER@HOST/VHOST' });
    return { role: 'upstream', uris: uri, passwordFile };
  }
}
