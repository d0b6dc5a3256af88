import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { quoteWords } from '../../../src/text/quote.ts';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import type { Applications } from './applications.ts';
import { Operator } from './operator.ts';

export type Colour = 'blue' | 'green';

/** The balancer's address on the network of a lab. */
export const gatewayOf = ({ hosts }: Lab): string => hosts[0]?.address.replace(/\d+$/, '1') ?? '';

/** An operator of two clusters of one node, who has only HTTP and AMQP, and a balancer with an address for each virtual host. */
export class Mover {
  readonly #operator: Operator;
  readonly #hook: string;
  readonly #vhosts: readonly string[];

  constructor(labs: Record<Colour, Lab>, { directory, balancerFile }: Applications, vhosts: readonly string[]) {
    this.#vhosts = vhosts;
    const hostOf = (lab: Lab) => lab.hosts[0] as LabHost;
    const configFile = join(directory, 'clusters.toml');
    const entries = Object.entries(labs).map(
      ([name, lab]) => `[clusters.${name}]
api = { url = "http://${hostOf(lab).address}:15672", username = "${lab.username}", password_file = "${lab.passwordFile}" }
api_only = true
`,
    );
    writeFileSync(configFile, entries.join(''), { mode: 0o600 });
    this.#operator = new Operator({ ...labs.blue, configFile }, '');

    const socket = join(directory, 'haproxy.sock');
    // HAProxy cannot read the virtual host. A server without a port gets the port that the client has called.
    const listen = (vhost: string) => [
      `listen ${vhost}`,
      `bind ${this.addressOf(vhost)}:5672,${this.addressOf(vhost)}:15672`,
      ...(vhost === 'track' ? Object.values(labs).map((lab) => `bind ${gatewayOf(lab)}:5672`) : []),
      `server broker ${hostOf(labs.blue).address}`,
    ];
    const lines = [
      ...['global', 'maxconn 500', `stats socket ${socket} level admin`],
      ...['defaults', 'mode tcp', 'timeout connect 5s', 'timeout client 3h', 'timeout server 3h'],
      ...vhosts.flatMap(listen),
    ];
    writeFileSync(balancerFile, `${lines.join('\n')}\n`);
    const script = fileURLToPath(new URL('repoint.cjs', import.meta.url));
    const targets = Object.entries(labs).map(([name, lab]) => `${name}=${hostOf(lab).address}`);
    this.#hook = quoteWords([process.execPath, script, directory, ...targets]);
  }

  addressOf(vhost: string): string {
    return `127.56.72.${this.#vhosts.indexOf(vhost) + 1}`;
  }

  type(line: string): Promise<{ code: number; output: string }> {
    return this.#operator.type(line);
  }

  /** Returns the text of each blocker. */
  async plan(vhost: string, from: Colour, to: Colour): Promise<readonly string[]> {
    const { code, output } = await this.type(`rabbitctl -C ${from} move-vhost plan -p ${vhost} --to ${to}`);
    expect([0, 69], output).toContain(code);
    return output.split(/^ +(?=[✗!✓?] )/m).filter((part) => part.startsWith('✗'));
  }

  move(vhost: string, from: Colour, to: Colour, options: readonly string[]) {
    const words = ['-C', from, 'move-vhost', '-p', vhost, '--to', to, '--hook-switch', this.#hook, '--yes', ...options];
    return this.type(`rabbitctl ${quoteWords(words)}`);
  }
}
