import { readdirSync } from 'node:fs';
import type { CommandSpec } from '../../../src/cli/declaration/command.ts';

/** The arguments of the commands that need some. The cluster has the queues `on-1` to `on-3`, `quorum` and `stream`. */
const given: Readonly<Record<string, readonly string[]>> = {
  'await-queue': ['on-2 --consumers 1 --timeout 20'],
  'check-upgrade': ['--to 4.3'],
  check_for_quorum_queues_without_an_elected_leader: ['.*'],
  check_port_listener: ['5672'],
  check_protocol_listener: ['amqp'],
  'describe-exchange': ['amq.direct --routing-key on-2', 'amq.default --routing-key on-2'],
  'describe-queue': ['on-2', 'quorum'],
  'describe-user': ['guest', 'guest --queue on-2'],
  export_definitions: ['-', '- -p /'],
  list_channels: ['user vhost consumer_count', 'user connection_name'],
  list_exchanges: ['name type', 'name --filter publish_in_rate>=0'],
  list_consumers: ['queue_name consumer_tag'],
  list_policies_that_match: ['on-2'],
  list_queues: ['name messages', 'name messages --all-vhosts'],
  list_stream_tracking: ['stream'],
  list_user_limits: ['--global'],
  list_user_permissions: ['guest'],
  list_user_topic_permissions: ['guest'],
  quorum_status: ['quorum'],
  stream_status: ['stream'],
};

export interface ReadingCommand {
  readonly name: string;
  readonly argv: readonly string[];
  /** It answers for the node that it is sent to. */
  readonly isAboutNode: boolean;
}

/** Every command that declares that it only reads over HTTP. One that lacks its arguments here fails on a healthy cluster. */
export async function readingCommands(): Promise<readonly ReadingCommand[]> {
  const folder = new URL('../../../src/commands/', import.meta.url);
  const files = readdirSync(folder).filter((file) => file.endsWith('.ts'));
  const commands = files.map(async (file) => {
    const command: CommandSpec = (await import(new URL(file, folder).pathname)).default;
    if (command.needs.via !== 'http' || !(command.repeatable || command.onlyReads === true)) return [];
    const name = file.replace(/\.ts$/, '');
    const isAboutNode = command.target === 'node' && !command.failsOver;
    return (given[name] ?? ['']).map((words) => ({ name, argv: `${name} ${words}`.trim().split(' '), isAboutNode }));
  });
  return (await Promise.all(commands)).flat();
}
