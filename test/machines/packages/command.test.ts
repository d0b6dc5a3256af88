import { describe, expect, test } from 'vitest';
import { CheckFailed } from '../../../src/errors.ts';
import { isSameInstance } from '../../../src/machines/broker/broker-service.ts';
import type { CommandTemplates } from '../../../src/machines/packages/command.ts';
import { commandBroker, commandPackages } from '../../../src/machines/packages/command.ts';
import type { Host } from '../../../src/ssh/host.ts';
import { localHost } from '../../../src/ssh/local.ts';
import { answeringHost } from './answering-host.ts';

const templates: CommandTemplates = {
  install: ['install', '--on={host}', '{version}'],
  stop: ['stop', '{node}'],
  start: ['start', '{node}', '{{.Image}}'],
  version: ['echo', '4.0.5'],
  where: 'local',
};

const place = (runner: Host, others: Partial<CommandTemplates> = {}) => ({
  ...{ runner, node: 'rabbit@mq1.lan' },
  templates: { ...templates, ...others },
});

describe('packages', () => {
  const packages = (others: Partial<CommandTemplates> = {}) => commandPackages(place(localHost(), others));

  test('fills in the templates without splitting arguments', () => {
    expect(packages().installArgv('4.0.9 $HOME')).toEqual(['install', '--on=mq1.lan', '4.0.9 $HOME']);
    const before = [{ name: 'rabbitmq', version: '4.0.5' }];
    expect(packages().restoreArgv(before)).toEqual(['install', '--on=mq1.lan', '4.0.5']);
    expect(packages().wayBack(before)).toEqual([['install', '--on=mq1.lan', '4.0.5']]);
  });

  test.each([
    ['4.0.5', '4.0.5'],
    ['4.0.5-management', '4.0.5'],
    ['4.1.0-rc.1', '4.1.0-rc.1'],
  ])('%s is RabbitMQ %s', async (version, rabbitmq) => {
    expect(await packages({ version: ['echo', version] }).installed()).toEqual({
      ...{ version, rabbitmq, installedAt: 0, held: false, packages: [{ name: 'rabbitmq', version }] },
    });
  });

  test('derives the changes from the version', async () => {
    expect(await packages().candidate('4.0.9')).toBe('4.0.9');
    expect(await packages().changes('4.0.9')).toEqual([{ name: 'rabbitmq', from: '4.0.5', to: '4.0.9' }]);
    expect(await packages().changes('4.0.5')).toEqual([]);
  });

  test.each([
    [['echo', 'RabbitMQ 4.0.5'], 'RabbitMQ 4.0.5'],
    [['true'], 'nothing'],
  ])('a version command that prints no version is refused: %j', async (version, hint) => {
    await expect(packages({ version }).installed()).rejects.toMatchObject({
      message: 'the version command of rabbit@mq1.lan does not print a version',
      hint: expect.stringContaining(hint),
    });
  });

  test('reports the output of a failing command', async () => {
    const version = ['sh', '-c', 'echo no such container >&2; exit 3'];
    const error = await packages({ version })
      .installed()
      .catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(CheckFailed);
    expect(error).toMatchObject({
      message: 'the version command of rabbit@mq1.lan failed with code 3',
      node: 'rabbit@mq1.lan',
      hint: 'no such container',
    });
  });

  test('stages packages if a command for it is given', async () => {
    await packages().stage('4.0.9');
    await packages({ stage: ['test', '{version}', '=', '4.0.9'] }).stage('4.0.9');
    await expect(packages({ stage: ['false'] }).stage('4.0.9')).rejects.toThrow('the stage command of');
  });
});

describe('the broker', () => {
  const running = { startedAt: 1795594657, version: '4.0.5', pid: '612' };
  const names = (...all: string[]) => all.map((name) => `${name}\n`).join('');

  test('runs when the cluster says so', async () => {
    const { host } = answeringHost({ stdout: names('612', 'rabbit') });
    const broker = commandBroker({ ...place(host), machine: host }, async () => running);
    expect(await broker.probe()).toEqual({
      ...{
        service: 'active',
        instance: 'rabbit@mq1.lan 4.0.5 612 ~1795594657',
        ...{ startedAt: 1795594657, version: '4.0.5' },
        processes: 1,
        registered: true,
      },
    });
    expect(broker.stopArgv).toEqual(['stop', 'rabbit@mq1.lan']);
    expect(broker.startArgv).toEqual(['start', 'rabbit@mq1.lan', '{{.Image}}']);
  });

  test.each([
    ['all gone', names('612', 'rabbit'), names(''), 0, false],
    ['its process is about to end', names('612', 'rabbit'), names('612'), 1, false],
    ['a neighbour', names('61 612', 'rabbit', 'rabbit2'), names('61', 'rabbit2'), 0, false],
    ['a broker with its own epmd', names('12 612', 'rabbit'), names('12'), 0, false],
    ['a broker with the same name outside its container', names('70', 'rabbit'), names('70', 'rabbit'), 0, false],
    ['a supervisor restarted it', names('612', 'rabbit'), names('700', 'rabbit'), 1, true],
    ['a machine without pgrep', names('', 'rabbit'), names('', 'rabbit'), 1, true],
  ])(
    'reports what remains after a stop, also to a resumed run: %s',
    async (_, before, after, processes, registered) => {
      let runs = true;
      const machine = {
        ...localHost(),
        run: async () => ({ stdout: runs ? before : after, stderr: '', code: 0, seconds: 0 }),
      };
      const open = () => commandBroker({ ...place(machine), machine }, async () => (runs ? running : undefined));
      const broker = open();
      const { instance = '' } = await broker.probe();
      expect(isSameInstance(instance, 'rabbit@mq1.lan 4.0.5 612 ~1795594657'), 'the form in older plans').toBe(true);
      runs = false;
      expect(await broker.probe()).toEqual({ service: 'inactive', processes, registered });
      expect(await open().probe(instance)).toEqual({ service: 'inactive', processes, registered });
    },
  );

  test('is checked only through the cluster if its machine is unknown', async () => {
    const { host, asked } = answeringHost({ code: 1 });
    const probe = await commandBroker(place(host), async () => undefined).probe();
    expect(probe).toMatchObject({ processes: 0, registered: false });
    expect(asked).toEqual([]);
  });

  test('is looked for on a real machine', async () => {
    const machine = localHost();
    const node = 'nobody_has_this_name@mq1';
    const probe = await commandBroker({ ...place(machine), node, machine }, async () => undefined).probe();
    expect(probe).toMatchObject({ registered: false });
    expect(probe.processes).toBe(0);
  });
});
