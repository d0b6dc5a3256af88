import { expect, test } from 'vitest';
import { checkMachine } from '../../../src/checks/machine/machine.ts';
import type { InspectedFacts, InspectedMachine } from '../../../src/checks/machine/machine-inspection.ts';
import type { BrokerProbe } from '../../../src/machines/broker/broker-service.ts';

const healthy: InspectedFacts = {
  ...{ cookieOwner: 'rabbitmq 400', cookieHash: 'c0', version: '4.0.5-5' },
  ...{ epmd: new Map([['rabbit', 25_672]]), diskFree: 80e9, diskPercent: 40 },
};
const active: BrokerProbe = { service: 'active', instance: 'b:1:2', startedAt: 1, processes: 1, registered: true };

function findingLines({
  facts,
  probe,
  ...more
}: { facts?: Partial<InspectedFacts>; probe?: Partial<BrokerProbe> } & Partial<
  Omit<InspectedMachine, 'facts' | 'probe'>
> = {}) {
  const machine = { items: [], facts: { ...healthy, ...facts }, probe: { ...active, ...probe }, ...more };
  return checkMachine('rabbit@mq3', machine)
    .items.filter(({ level }) => level !== 'ok')
    .map(({ level, name, problem }) => `${level} ${name}: ${problem}`);
}

test('passes a healthy machine', () => {
  expect(findingLines({ log: '2026-11-29 [info] fine\n', clock: { offset: 0.2, within: 0.1 } })).toEqual([]);
});

test.each([
  [{ facts: { cookieOwner: 'root 400' } }, 'failed cookie: .erlang.cookie belongs to root: the node cannot read it'],
  [
    { facts: { cookieOwner: 'rabbitmq 644' } },
    'failed cookie: .erlang.cookie has mode 644: Erlang requires that only its owner can read it',
  ],
  [{ facts: { cookieOwner: undefined } }, 'failed cookie: the user rabbitmq has no .erlang.cookie'],
  [{ facts: { diskFree: 1e6, diskPercent: 100 } }, 'failed disk: 1 MB free on the data disk, 100 % in use'],
  [{ facts: { diskFree: 900e6, diskPercent: 97 } }, 'warning disk: 900 MB free on the data disk, 97 % in use'],
  [{ facts: { version: undefined } }, 'warning package: the rabbitmq-server package is not installed'],
  [{ facts: { isEpmdHanging: true } }, 'failed epmd: hangs: it gave no answer within 3 s'],
  [{ facts: { epmd: new Map([['hare', 25_672]]) } }, 'failed epmd: knows hare and not rabbit'],
  [
    { probe: { service: 'failed', result: 'exit-code', processes: 0 } },
    'failed service: rabbitmq-server is failed (exit-code)',
  ],
  [{ probe: { service: 'inactive', processes: 0 } }, 'failed service: rabbitmq-server is inactive'],
  [{ probe: { service: 'unknown', processes: 1 } }, 'skipped service: not managed by systemd'],
  [{ probe: { service: 'unknown', processes: 0 } }, 'failed service: no process or service belongs to this node'],
  [
    { probe: { service: 'activating', bootLoop: true } },
    'failed service: rabbitmq-server fails to boot, and systemd restarts it again and again',
  ],
  [{ clock: { offset: -30, within: 0.1 } }, 'warning clock: 29.9 s behind this machine'],
] as const)('%#: %j', (found, line) => {
  expect(findingLines(found)).toEqual([line]);
});

test('shows the last log errors, and explains them if the broker is down', () => {
  const log = '2026-11-29 [info] fine\n2026-11-29 [error] <0.9.0> {eaddrinuse, 5672}\nBOOT FAILED\n';
  expect(findingLines({ log })).toEqual(['warning log: recent errors:\n2026-11-29 {eaddrinuse, 5672}']);
  const [, item] = checkMachine('rabbit@mq3', {
    items: [],
    probe: { ...active, service: 'failed', processes: 0 },
    log,
  }).items;
  expect(item).toMatchObject({
    level: 'failed',
    name: 'log',
    advice: 'The reason in the log: a port is already in use.',
  });
});

test('warns of a lack of file descriptors, which the log has only as a warning', () => {
  const log = '2026-11-29 [warning] <0.9.0> Ranch acceptor reducing accept rate: out of file descriptors\n';
  expect(findingLines({ log })).toEqual(['warning log: the broker has recently run out of file descriptors']);
});

test('does not say that a killed broker failed to start', () => {
  const probe = { ...active, service: 'failed', result: 'signal', processes: 0 } as const;
  const { items } = checkMachine('rabbit@mq3', { items: [], facts: healthy, probe });
  expect(items.find(({ name }) => name === 'service')?.advice).toMatch(/Why it is not running: .*journalctl/);
});
