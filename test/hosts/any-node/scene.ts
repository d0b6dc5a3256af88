import { type ConfirmChannel, connect, type Options } from 'amqplib';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { type AsAdministrator, asAdministrator } from '../as-administrator.ts';
import { range } from '../move-scene.ts';
import { Operator } from '../operator.ts';
import { Watched } from '../processes.ts';

/** What each of the three hosts is to the queues. */
export const roles = ['leader', 'follower', 'outsider'] as const;
export type Role = (typeof roles)[number];

/** Three hosts by their roles, with an operator and AMQP clients. */
export class Scene {
  readonly operator: Operator;
  readonly ask: AsAdministrator;

  readonly lab: Lab;

  constructor(lab: Lab) {
    this.lab = lab;
    this.operator = new Operator(lab, { hosts: lab.hosts });
    this.ask = asAdministrator(lab, this.host('leader'));
  }

  host(role: Role): LabHost {
    return this.lab.host(`${this.lab.prefix}${roles.indexOf(role) + 1}`);
  }

  /** Runs a line through a node. Returns stdout, stderr and `exit CODE`. */
  async run(role: Role, line: string, input = ''): Promise<string> {
    const { stdout, stderr, code } = await this.operator.runAs(
      { input },
      '-n',
      this.host(role).node,
      ...line.split(' '),
    );
    return `${stdout}${stderr}exit ${code}`;
  }

  onTerminal(role: Role, line: string): Watched {
    return new Watched(this.operator.onTerminal('-n', this.host(role).node, ...line.split(' ')));
  }

  async client<T>(role: Role, vhost: string, work: (channel: ConfirmChannel) => Promise<T>): Promise<T> {
    const { username, password } = this.lab;
    const connection = await connect(
      { hostname: this.host(role).address, username, password, vhost },
      { noDelay: true },
    );
    try {
      return await work(await connection.createConfirmChannel());
    } finally {
      await connection.close();
    }
  }
}

/** Declares a queue that the channel's node leads, with numbered messages. A policy mirrors the type `mirrored`. */
export async function fill(
  channel: ConfirmChannel,
  name: string,
  type: string,
  count: number,
  { args, headers }: { readonly args?: object } & Pick<Options.Publish, 'headers'> = {},
): Promise<void> {
  await channel.assertQueue(name, { arguments: { 'x-queue-type': type === 'mirrored' ? 'classic' : type, ...args } });
  for (const id of range(count)) channel.sendToQueue(name, Buffer.from(`m${id}`), { persistent: true, headers });
  await channel.waitForConfirms();
}
