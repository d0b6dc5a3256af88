import { afterAll, beforeAll, expect, it } from 'vitest';
import { openHost } from '../../src/ssh/ssh-host.ts';
import { describeUnless } from '../helpers/skipping.ts';
import { me, noSshd, Scratch } from './sshd.ts';

describeUnless(noSshd, 'compression at a real sshd', () => {
  let scratch: Scratch;
  beforeAll(async () => {
    scratch = await Scratch.create();
  });
  afterAll(() => scratch?.remove());

  it.each([
    ['yes', 'yes', 'zlib@openssh.com'],
    ['yes', 'no', 'none'],
    ['no', 'yes', 'none'],
  ])('%s here, %s there: %s, and a megabyte arrives whole', async (clientSetting, serverSetting, used) => {
    const name = `${clientSetting}-${serverSetting}`;
    const { port } = await scratch.start(name, [`Compression ${serverSetting}`]);
    const configFile = await scratch.config(`config-${name}`, ['Host *', `Compression ${clientSetting}`]);
    const debugLines: string[] = [];
    const host = openHost({
      ...{ host: '127.0.0.1', port, user: me, configFile, knownHosts: [scratch.path(`${name}.known`)] },
      debug: (line) => debugLines.push(line),
    });
    const text = 'rabbit '.repeat(150_000);
    expect((await host.run(['cat'], { input: text })).stdout).toBe(text);
    await host.close();
    expect(debugLines.join('\n')).toContain(`compression ${used}`);
  });
});
