import { type BalancerProtocol, protocolNames } from '../../cluster/load-balancer.js';
import { UsageError } from '../../errors.js';
import { nearest } from '../../nearest.js';
import { parsedOption, rabbitctlOnly, withDefault } from './input.js';

type Ports = Readonly<Record<string, number>>;

/** Options shared by haproxy and nginx. */
export const balancerFlags = {
  protocols: rabbitctlOnly(
    parsedOption(
      `comma-separated protocols: ${protocolNames.join(', ')}; default all enabled ones except management and prometheus`,
      (word, name) => word.split(',').map((text) => parseProtocol(text.trim(), name)),
    ),
  ),
  'bind-address': rabbitctlOnly(
    withDefault(
      parsedOption('address that the balancer listens on; default 0.0.0.0', (word, name) => {
        if (/^[A-Za-z0-9.:_-]+$/.test(word)) return word;
        throw new UsageError(`--${name} takes an address, not "${word}"`);
      }),
      '0.0.0.0',
    ),
  ),
  port: rabbitctlOnly(
    withDefault(
      parsedOption(
        'balancer ports, if different from the node ports: amqp=5673,mqtt=1884',
        (word, name): Ports => Object.fromEntries(word.split(',').map((pair) => parsePortMapping(pair.trim(), name))),
      ),
      {},
    ),
  ),
  'max-connections': rabbitctlOnly(
    parsedOption('maximum connections per protocol (haproxy) or per node (nginx)', parsePositiveInteger),
  ),
};

/** Parses a positive integer. Throws UsageError. */
export function parsePositiveInteger(word: string, name: string): number {
  if (/^[1-9]\d{0,14}$/.test(word)) return Number(word);
  throw new UsageError(`--${name} takes a positive integer, not "${word}"`);
}

function parseProtocol(text: string, name: string): BalancerProtocol {
  const found = protocolNames.find((known) => known === text.toLowerCase());
  if (found !== undefined) return found;
  const suggestion = nearest(text, protocolNames);
  const hint = `${suggestion === undefined ? '' : `Did you mean ${suggestion}? `}Available protocols: ${protocolNames.join(', ')}.`;
  throw new UsageError(`--${name}: unknown protocol ${text}`, { hint });
}

function parsePortMapping(pair: string, name: string): readonly [string, number] {
  const [, service = '', port = ''] = /^([a-z0-9-]+)=(\d{1,5})$/.exec(pair) ?? [];
  if (service !== '' && Number(port) >= 1 && Number(port) <= 65_535) return [service, Number(port)];
  throw new UsageError(`--${name} takes PROTOCOL=PORT, such as amqp=5673, not "${pair}"`);
}
