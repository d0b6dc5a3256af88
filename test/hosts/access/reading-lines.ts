import { hasCommand } from '../../../src/versions/command-versions.ts';
import { commands } from '../../surface/snapshot.ts';

/**
 * The lines of every command that reads over HTTP, from the command table: one for the virtual host `sealed`, and one
 * for each option that covers all virtual hosts. Throws for a required argument that has no value here.
 */
export function readingLines(version: string): readonly (readonly string[])[] {
  return commands.flatMap(({ name, definition, args }) => {
    const { needs, onlyReads, repeatable, flags } = definition;
    const reads = onlyReads !== false || repeatable || Object.hasOwn(moreWords, name);
    if (!reads || !['http', 'cluster'].includes(needs.via) || !hasCommand(version, name)) return [];
    const required = args.filter(([, arg]) => arg.required).map(([arg]) => argumentValue(name, arg));
    const line = [...name.split(' '), ...required, ...(moreWords[name]?.split(' ').filter(Boolean) ?? [])];
    const everywhere = ['all-vhosts', 'across-all-vhosts', 'global'].filter((option) => option in flags);
    return [
      'vhost' in flags ? [...line, '-p', 'sealed'] : line,
      ...everywhere.map((option) => [...line, `--${option}`]),
    ];
  });
}

function argumentValue(command: string, argument: string): string {
  const value = values[`${command} ${argument}`] ?? values[argument];
  if (value === undefined) throw new Error(`reading-lines.ts has no value for the argument ${argument} of ${command}`);
  return value;
}

/** By the argument's name, with or without that of its command. */
const values: Readonly<Record<string, string>> = {
  queue: 'sealed-queue',
  name: 'sealed-queue',
  exchange: 'sealed-exchange',
  stream: 'sealed-stream',
  pattern: 'sealed',
  port: '5672',
  protocol: 'amqp',
  username: 'sealed-owner',
  file: '-',
  first: 'DEFINITIONS',
  'quorum_status queue': 'sealed-raft',
};

/** Further words that a command needs. A command that is not marked as reading is swept too if it is listed here. */
const moreWords: Readonly<Record<string, string>> = {
  'await-queue': 'sealed-queue --consumers 1 --timeout 30',
  'check-upgrade': '--to 4.3.6',
  'describe-user': '--queue sealed-queue',
  'dump-messages': 'sealed-queue',
  'generate keepalived': '--address 192.0.2.1/24 --interface eth0 --local 192.0.2.2 --peer 192.0.2.3',
  get_messages: '',
  health: '--queues sealed-queue',
  list_channels: 'vhost',
  list_connections: 'vhost',
  list_consumers: 'queue_name',
  list_stream_consumers: 'stream',
  list_stream_publishers: 'stream',
  watch: '--interval 500ms --for 1s',
};
