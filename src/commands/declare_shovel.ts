import { unescape as percentDecode } from 'node:querystring';
import { getCurrentUser } from '../api/users.js';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.js';
import { flag, option, parsedOption, text } from '../cli/flags/input.js';
import {
  checkLinkFlags,
  checkLogin,
  inUnitsOf,
  type LinkEnd,
  linkFlags,
  passwordFileOption,
  uriOption,
  urisWithPasswords,
} from '../cli/flags/links.js';
import { checkNewName } from '../cli/flags/topology.js';
import { declareLink } from '../cli/support/links.js';
import { AlreadyExists, CliError, DataError, NotFound, NotPermitted, UsageError } from '../errors.js';
import { nothing, type Result } from '../format/result.js';
import { findDeliveryLimit, isLowLimit } from '../queues/rules/delivery-limit.js';
import { commandToType } from '../text/advice.js';
import { hasFeature } from '../versions/capabilities.js';

export default class DeclareShovel extends BaseCommand<typeof DeclareShovel> {
  static override readonly section = 'parameters';
  static override summary = 'Declares a shovel, which moves messages from a queue or exchange to another';
  static override needs: Needs = { via: 'http', tag: 'policymaker', plugin: 'rabbitmq_shovel' };
  static override hasData = false;
  static override guide = 'docs/shovels-and-shards.md';
  static override args = { name: text('name of the shovel') };
  static override flags = {
    'source-uri': uriOption('source, if it is not this virtual host'),
    'source-password-file': passwordFileOption('source-uri'),
    'source-queue': option('queue to take messages from'),
    'source-exchange': option('exchange to copy messages from'),
    'source-routing-key': option('binding key for --source-exchange'),
    'destination-uri': uriOption('destination, if it is not this virtual host'),
    'destination-password-file': passwordFileOption('destination-uri'),
    'destination-queue': option('queue to put messages into'),
    'destination-exchange': option('exchange to publish to; it drops messages that it cannot route'),
    'destination-routing-key': option("routing key for --destination-exchange; default: each message's own"),
    'delete-after': parsedOption(
      'delete the shovel after this many messages, or after the initial queue-length',
      parseDeleteAfter,
      ['never', 'queue-length'],
    ),
    'add-forward-headers': flag('record the route of each message in its header x-shovelled'),
    ...linkFlags,
  };
  static override examples = [
    'rabbitctl declare_shovel retry -p shop --source-queue failed --destination-queue orders --delete-after queue-length',
    'rabbitctl declare_shovel west --source-queue orders --destination-queue orders --destination-uri amqps://mover@west.example.com --destination-password-file west.txt',
  ];

  override validate(): void {
    const { flags } = this;
    checkNewName(this.args.name);
    checkLinkFlags(flags);
    for (const role of roles) {
      const [queue, exchange] = [flags[`${role}-queue`], flags[`${role}-exchange`]];
      if ((queue === undefined) === (exchange === undefined))
        throw new UsageError(`a shovel needs either --${role}-queue or --${role}-exchange`);
      // With an unset shell variable, the shovel would publish to no queue and lose every message.
      if (queue === '' || exchange === '')
        throw new UsageError(`--${role}-${queue === '' ? 'queue' : 'exchange'} is empty`);
      if (queue !== undefined) checkNewName(queue);
      if (exchange === undefined && flags[`${role}-routing-key`] !== undefined)
        throw new UsageError(`--${role}-routing-key needs --${role}-exchange`);
      checkLogin(this.#end(role));
    }
    if (flags['source-exchange'] !== undefined && flags['source-routing-key'] === undefined)
      throw new UsageError('--source-exchange needs --source-routing-key', {
        hint: "For all messages of a topic or fanout exchange, add --source-routing-key '#'.",
      });
    if (this.#isLoop())
      throw new UsageError('the source and the destination are the same, so messages would circle endlessly', {
        hint: 'For another broker or virtual host, add --source-uri or --destination-uri.',
      });
  }

  override banner(): Banner {
    return `Declaring shovel "${this.args.name}" in vhost "${this.flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { cluster, args, flags, stdin, note } = this.context;
    const [source, destination] = await urisWithPasswords(
      roles.map((role) => this.#end(role)),
      stdin,
    );
    const settings = {
      'src-protocol': 'amqp091',
      'src-uri': source,
      'src-queue': flags['source-queue'],
      'src-exchange': flags['source-exchange'],
      'src-exchange-key': flags['source-routing-key'],
      'src-prefetch-count': flags.prefetch,
      'src-delete-after': flags['delete-after'],
      'dest-protocol': 'amqp091',
      'dest-uri': destination,
      'dest-queue': flags['destination-queue'],
      'dest-exchange': flags['destination-exchange'],
      'dest-exchange-key': flags['destination-routing-key'],
      'dest-add-forward-headers': flags['add-forward-headers'] || undefined,
      'ack-mode': flags['ack-mode'],
      'reconnect-delay': inUnitsOf(1000, flags['reconnect-delay']),
    };
    // The shovel may declare a missing source, so look first.
    const warning = await this.#deliveryLimitWarning();
    const isStored = await declareLink(
      cluster.api,
      { kind: 'shovel', vhost: flags.vhost, name: args.name, settings },
      flags.replace,
    ).catch((error: unknown) => this.#explainRefusal(error));
    if (warning !== undefined) note(warning);
    if (isStored && !flags.quiet && !flags.silent)
      note(
        `The shovel connects in the background. To see its state: ${commandToType('shovel_status', [], { 'all-nodes': true })}`,
      );
    return nothing;
  }

  /** Rethrows the error, with the next step if the broker may have refused a default URI. */
  async #explainRefusal(error: unknown): Promise<never> {
    const { cluster, flags } = this;
    const [role] = roles.filter((one) => flags[`${one}-uri`] === undefined);
    if (!(error instanceof DataError || error instanceof NotPermitted) || error instanceof AlreadyExists || !role)
      throw error;
    const { rabbitmq } = await cluster.version();
    if (!hasFeature(rabbitmq, 'direct_uris_only_for_administrators')) throw error;
    const { name, tags } = await getCurrentUser(cluster.api);
    if (tags.includes('administrator')) throw error;
    const uri = `amqp://${encodeURIComponent(name)}@/${encodeURIComponent(flags.vhost)}`;
    const hint = `RabbitMQ ${rabbitmq} lets only administrators omit a password. For each end in this virtual host, add options such as --${role}-uri ${uri} --${role}-password-file FILE`;
    throw Object.assign(error, { hint });
  }

  async #deliveryLimitWarning(): Promise<string | undefined> {
    const { cluster, args, flags } = this;
    const queue = flags['source-queue'];
    // In the other modes, a refused message does not return to its source.
    if (queue === undefined || flags['ack-mode'] !== 'on-confirm') return undefined;
    const unchecked = (reason: string) =>
      `The delivery limit of source queue "${queue}" was not checked: ${reason}. A quorum queue with a limit can drop what the destination refuses.`;
    const remark = (reason: string) => (flags.quiet || flags.silent ? undefined : unchecked(reason));
    const vhost = localVhost(this.#end('source').uris[0] ?? '');
    if (vhost === undefined) return remark('its URI names a host');
    const found = await findDeliveryLimit(cluster, vhost, queue);
    if (found instanceof NotFound) return remark('it does not exist yet');
    if (found instanceof CliError) return unchecked(found.message);
    if (found === undefined) return undefined;
    return [
      `Warning: source queue "${queue}" has a delivery limit of ${found.limit}, and drops or dead-letters a message that passes it.`,
      found.countsNacks
        ? `A message reaches that limit within ${isLowLimit(found.limit) ? 'moments' : 'minutes'} if the destination refuses messages, as a full queue with reject-publish does. Keep room there, or raise the limit.`
        : 'Each lost connection of the shovel counts against the limit.',
      `To stop the shovel: ${commandToType('clear_parameter', ['shovel', args.name], { vhost: flags.vhost })}`,
    ].join('\n  ');
  }

  #end(role: (typeof roles)[number]): LinkEnd {
    // Without a path, the URI would name the virtual host "/" instead of the shovel's own.
    const uris = this.flags[`${role}-uri`] ?? [`amqp:///${encodeURIComponent(this.flags.vhost)}`];
    return { role, uris, passwordFile: this.flags[`${role}-password-file`] };
  }

  #isLoop(): boolean {
    const { flags } = this;
    const [source, destination] = roles.map((role) =>
      JSON.stringify([this.#end(role).uris, flags[`${role}-queue`], flags[`${role}-exchange`]]),
    );
    return (
      source === destination && [undefined, flags['source-routing-key']].includes(flags['destination-routing-key'])
    );
  }
}

const roles = ['source', 'destination'] as const;

/** Returns the virtual host of a URI without a host, which means this cluster. */
function localVhost(uri: string): string | undefined {
  const match = /^amqps?:\/\/(?:[^/?]*@)?(?:\/([^?]*))?(?:\?|$)/.exec(uri);
  return match === null ? undefined : percentDecode(match[1] ?? '/');
}

function parseDeleteAfter(word: string): string | number {
  if (word === 'never' || word === 'queue-length') return word;
  if (/^[1-9]\d{0,14}$/.test(word)) return Number(word);
  throw new UsageError(`--delete-after takes never, queue-length or a number of messages, not "${word}"`);
}
