import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Host } from '../../src/ssh/host.js';
import { quoteWords } from '../../src/ssh/quote.js';
import { openHost } from '../../src/ssh/ssh-host.js';
import type { Lab } from '../lab/lab.js';
import { withLab } from '../lab/with-lab.js';
import { randomArgv, randomly } from './random-argv.js';
import { lastHosts } from './two-hosts.js';

const runs = 10_000;
/** Argument lists per remote command. One command for each list would take an hour. */
const batch = 100;

withLab('trixie', 'random arguments', (lab: () => Lab) => {
  let host: Host;

  beforeAll(() => {
    const [{ address }] = lastHosts(lab());
    host = openHost({ host: address, user: 'ops', configFile: lab().sshConfigFile });
  });
  afterAll(() => host?.close());

  /**
   * Makes a shell on the host print each list, one script line per list. It uses the built-in printf, because starting
   * ten thousand programs takes minutes. The script itself is passed as a quoted argument too.
   */
  async function echoOnHost(lists: readonly (readonly string[])[]): Promise<readonly string[]> {
    const lines = lists.map((argv) => `${quoteWords(['printf', '%s\\0', ...argv])}; printf '\\n\\001\\0'`);
    const { stdout, stderr, code } = await host.run(['sh', '-c', lines.join('\n')]);
    expect({ stderr, code }).toEqual({ stderr: '', code: 0 });
    return stdout.split('\n\u0001\0').slice(0, -1);
  }

  test(`${runs} argument lists pass through a shell on the host unchanged`, async () => {
    const seed = Number(process.env.RABBITCTL_SEED ?? Date.now() % 1_000_000);
    const random = randomly(seed);
    for (let done = 0; done < runs; done += batch) {
      const lists = Array.from({ length: batch }, () => randomArgv(random));
      const back = await echoOnHost(lists);
      expect(back.length, `RABBITCTL_SEED=${seed}`).toBe(batch);
      for (const [index, argv] of lists.entries()) {
        expect(back[index], `RABBITCTL_SEED=${seed}`).toBe(argv.map((word) => `${word}\0`).join(''));
      }
    }
  });

  test('passes 100 kB of JSON in one argument', async () => {
    const json = JSON.stringify({ text: `"'\\ $\`\n${'é日'.repeat(20_000)}` });
    expect(Buffer.byteLength(json)).toBeGreaterThan(100_000);
    const { stdout } = await host.run(['printf', '%s', json]);
    expect(stdout).toBe(json);
  });
});
