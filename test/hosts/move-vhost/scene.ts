import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished } from 'vitest';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { startProxy } from '../../upgrade-hosts/node-faults/proxy.ts';
import { Operator } from '../operator.ts';
import { Broker } from './broker.ts';

export const range = (count: number): number[] => [...Array(count).keys()];

export type Place = readonly [Lab, LabHost];

/** A new virtual host on blue, and an operator who has only HTTP and AMQP unless `withSsh`. Call it inside a test. */
export async function moveScene(from: Place, to: Place, { withSsh = false } = {}) {
  const vhost = `shop-${randomBytes(3).toString('hex')}`;
  const [blue, green] = [new Broker('blue', ...from, vhost), new Broker('green', ...to, vhost)];
  const operator = new Operator(blue.configEntry(withSsh) + green.configEntry(withSsh));
  onTestFinished(async () => {
    operator.leave();
    for (const side of [blue, green]) await side.remove();
  });
  await blue.create();

  /** `V` is the virtual host. */
  const argvOf = (line: string) => line.split(' ').map((word) => (word === 'V' ? vhost : word));
  const type = async (line: string, code = 0): Promise<string> => {
    const ran = await operator.runAs({ deadline: 400 }, ...argvOf(line));
    expect(ran.code, `${line}\n${ran.stdout}${ran.stderr}`).toBe(code);
    return ran.stdout + ran.stderr;
  };

  let onWrite: (() => void) | undefined;
  let hasProxies = false;
  /** Kills the command when it sends its write number `at`, which still takes effect. Returns its exit code, or null. */
  const killAtWrite = async (line: string, at: number, signal: NodeJS.Signals = 'SIGKILL') => {
    for (const { host, name } of hasProxies ? [] : [blue, green]) {
      const watch = async (request: string) => {
        if (!request.startsWith('GET')) onWrite?.();
        return 'pass' as const;
      };
      onTestFinished(await startProxy(host, operator.configFile, watch));
      urls.push(name === 'blue' ? '--amqp-url' : '--to-amqp-url', `amqp://${host.address}`);
    }
    hasProxies = true;
    const child = operator.start(...argvOf(line), ...urls);
    let writes = 0;
    onWrite = () => ++writes === at && child.kill(signal);
    const [[code], ...output] = await Promise.all([once(child, 'exit'), text(child.stdout), text(child.stderr)]);
    onWrite = undefined;
    return { code: code as number | null, output: output.join('') };
  };
  const urls: string[] = [];

  const expectClean = async () => expect([await blue.leftovers(), await green.leftovers()]).toEqual([[], []]);
  return { vhost, blue, green, operator, type, killAtWrite, expectClean };
}

export type MoveScene = Awaited<ReturnType<typeof moveScene>>;

export const there = '-C blue move-vhost -p V --to green --yes';
export const back = '-C green move-vhost -p V --to blue --yes';
