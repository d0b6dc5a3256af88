import { getParameter } from '../api/parameters.ts';
import { getCurrentUser } from '../api/users.ts';
import { declareLink } from '../changes/links.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { flag, option, parsedOption, text } from '../cli/flags/input.ts';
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
import { allowMessageLoss } from '../cli/flags/scripts.ts';
import { checkNewName } from '../cli/flags/topology.ts';
import { AlreadyExists, DataError, NotPermitted, UsageError } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import type { Loss } from '../queues/loss.ts';
import { shovelLosses } from '../queues/rules/shovel-losses.ts';
import { commandToType } from '../text/advice.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class DeclareShovel extends BaseCommand<typeof DeclareShovel> {
  static override readonly section = 'parameters';
  static override summary = 'Declares a shovel, which moves messages from a queue or exchange to another';
  static override description =
    'The command refuses a shovel that would lose the backlog of its source queue, because a destination in this cluster does not route the messages or has no room for them. It cannot check a destination on another broker. To move a backlog once, use `move-messages`.';
  static override needs: Needs = { via: 'http', tag: 'policymaker', plugin: 'rabbitmq_shovel' };
  static override hasData = false;
  static override guide = 'docs/definitions.md';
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
    ...allowMessageLoss,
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

  override async sideEffects(): Promise<readonly Loss[]> {
    const { cluster, args, flags } = this;
    const { vhost, replace } = flags;
    const uris = roles.map((role) => this.#end(role).uris);
    const losses = await shovelLosses(cluster, vhost, { name: args.name, value: this.#settings(uris) });
    if (losses.length === 0 || replace) return losses;
    // Without --replace, an existing shovel stays as it is.
    return (await getParameter(cluster.api, { component: 'shovel', vhost, name: args.name })) ? [] : losses;
  }

  async run(): Promise<Result> {
    const { cluster, args, flags, stdin, note } = this.context;
    const ends = roles.map((role) => this.#end(role));
    const settings = this.#settings(await urisWithPasswords(ends, stdin));
    const isStored = await declareLink(
      cluster.api,
      { kind: 'shovel', vhost: flags.vhost, name: args.name, settings },
      flags.replace,
    ).catch((error: unknown) => this.#explainRefusal(error));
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

  #settings([source, destination]: readonly unknown[]) {
    const { flags } = this;
    return {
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

function parseDeleteAfter(word: string): string | number {
  if (word === 'never' || word === 'queue-length') return word;
  if (/^[1-9]\d{0,14}$/.test(word)) return Number(word);
  throw new UsageError(`--delete-after takes never, queue-length or a number of messages, not "${word}"`);
}
