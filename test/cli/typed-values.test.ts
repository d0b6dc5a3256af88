import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { endpointFromUrl } from '../../src/api/api-settings.ts';
import { explainConnectError } from '../../src/api/transport-errors.ts';
import { splitCommandLine } from '../../src/cli/parsing/bridge.ts';
import { parseInput } from '../../src/cli/parsing/parse.ts';
import { splitUrl } from '../../src/config/addresses.ts';
import { environmentLayer } from '../../src/config/flags-and-env.ts';
import { run, table } from './world.ts';

const seeded = { seed: 15_672, numRuns: 300 };

async function parse(line: string) {
  const { name = '', argv } = splitCommandLine(line.split(' '), table);
  return parseInput(await table.load(name), name, argv);
}

it.each([
  ['rolling-upgrade --to v4.2.5 --soak 5m', { to: '4.2.5', soak: 300 }],
  [
    'rolling-restart --state-timeout stop=1m,drain=5 --state-timeout drain=9',
    { 'state-timeout': { stop: 60, drain: 9 } },
  ],
  [
    'migrate-queues run --state-timeout move-out=60 --state-timeout move-in=2m',
    { 'state-timeout': { 'move-out': 60, 'move-in': 120 } },
  ],
  ['generate haproxy --port amqp=1 --port mqtt=2', { port: { amqp: 1, mqtt: 2 } }],
  [
    'generate kubernetes --version v4.2 --memory 2GB --storage 20gib',
    { version: '4.2', memory: '2G', storage: '20Gi' },
  ],
  ['generate systemd-override --memory-max 2GB --stop-seconds 5m', { 'memory-max': '2000000000', 'stop-seconds': 300 }],
  ['get_messages orders --truncate 1KiB', { truncate: 1024 }],
])('reads %s', async (line, flags) => {
  expect((await parse(line)).flags).toMatchObject(flags);
});

it('reads a duration from the environment', () => {
  expect(environmentLayer({ RABBITCTL_TIMEOUT: '2m' }).general.timeout?.value).toBe(120);
});

it.each([
  ['list_users -t 30s', '--timeout 30'],
  ['log_tail_stream -d 1m', '--duration 60'],
  ['close_all_connections --per-connection-delay 1s why', '--per-connection-delay 1000 why'],
  ['set_vm_memory_high_watermark 57%', '0.57'],
  ['set_vm_memory_high_watermark absolute 2GB', 'absolute 2GB'],
])('the node tool gets %s in its own notation', async (line, forward) => {
  expect((await parse(line)).forward.join(' ')).toBe(forward);
});

it.each([
  ['health --disk 5,000', 'health --disk 5000'],
  ['health --disk 2,500', 'health --disk 2500'],
  ['health --disk 1,5GB', 'health --disk 1.5GB'],
  ['health --memory 95,80', 'health --memory 80,95'],
  ['-p shop list_queues name -t 5M', 'list_queues --vhost shop --timeout 5m name'],
  ['list_users -t 500ms', 'list_users --timeout 1'],
  ['-n mq1:15672 settings', 'settings --url http://mq1:15672'],
  ['-n rabbit@mq1:5672 settings', 'settings -n rabbit@mq1 --url http://mq1:15672'],
  ['-n amqps://ops:Winter@mq1/shop settings', 'settings --url https://mq1:15671 --username ops'],
  ['--url mq1 settings', 'settings --url http://mq1:15672'],
  ['--url mq1:8443/mq settings', 'settings --url https://mq1:8443/mq'],
])('%s gets a corrected line that is valid', async (line, corrected) => {
  expect((await run([...line.split(' '), '--dry-run'])).stderr.replace(' --dry-run', '')).toContain(
    `  rabbitctl ${corrected}\n`,
  );
  expect(await run([...corrected.split(' '), '--dry-run'])).toMatchObject({ code: 0 });
});

it.each(['set_disk_free_limit', 'set_vm_memory_high_watermark absolute'])(
  '%s proposes a size that the node tool takes',
  async (line) => {
    expect(await run([...line.split(' '), '1.5GB', '--dry-run'])).toMatchObject({
      code: 65,
      stderr: expect.stringContaining('Did you mean 1500MB?'),
    });
  },
);

it.each(['add_user ann Winter', 'eval Winter.', 'settings --url ops:Winter@mq1:15672', 'set_parameter a b Winter'])(
  'the correction of %s repeats no secret',
  async (line) => {
    const { stderr } = await run([...line.split(' '), '-t', '5M', '--dry-run']);
    expect(stderr).toContain('Did you mean --timeout 5m?');
    expect(stderr).not.toContain('Winter');
  },
);

it('every page of the management UI gives the address of the API', async () => {
  const hosts = fc.constantFrom('mq1', 'mq1.example.com', '127.0.0.1', '[::1]', '{host}');
  const prefixes = fc.constantFrom('', '/mq', '/rabbit@mq1');
  const pages = fc.oneof(
    fc.constantFrom('', '/', '/api/', '/api/index.html', '/#/nodes/a@b'),
    fc.webFragments().map((page) => `/#/${page}`),
  );
  await fc.assert(
    fc.property(fc.constantFrom('', 'http://'), hosts, prefixes, pages, (scheme, host, prefix, page) => {
      expect(splitUrl(`${scheme}${host}:15672${prefix}${page}`, Error)).toEqual({
        url: `http://${host}:15672${prefix}`,
      });
    }),
    seeded,
  );
});

it('no address ends in an internal error or shows its password', async () => {
  const noise = fc.string({ unit: fc.constantFrom(...'1a#/?%@: \\', '80'), maxLength: 3 });
  const login = fc.tuple(noise, noise).map(([before, after]) => `ops:${before}winter${after}@`);
  const address = fc.tuple(
    fc.constantFrom('', 'http://', 'amqp://'),
    fc.oneof(login, fc.constantFrom('', 'rabbit@')),
    fc.constantFrom('mq1', '1.2.3.999', '::1', '[::1]', ''),
    fc.constantFrom('', ':', ':15672', ':99999'),
  );
  await fc.assert(
    fc.property(fc.constantFrom('-n', '--url'), address, async (option, parts) => {
      const { code, stdout, stderr } = await run([option, parts.join(''), 'settings']);
      expect([0, 64, 65]).toContain(code);
      expect(stdout + stderr).not.toContain('winter');
    }),
    seeded,
  );
});

it('a refused URL without a port gets the management port as a hint', () => {
  const refused = Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
  expect(explainConnectError(refused, endpointFromUrl(new URL('http://mq1')), {} as never)).toMatchObject({
    hint: expect.stringContaining('Try http://mq1:15672'),
  });
});
