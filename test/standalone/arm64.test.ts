import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { debootstrap } from '../lab/base-system.ts';
import { run, tryRun } from '../lab/child-process.ts';
import { installMissing } from '../lab/debian-packages.ts';
import type { Lab } from '../lab/lab.ts';
import { reportToStderr } from '../lab/report.ts';
import { withLab } from '../lab/with-lab.ts';
import { buildDebian, cloneOf, committedSources } from './built-releases.ts';

// Runs the arm64 executable under emulation, to test its behaviour but not its speed. This takes minutes, so only
// `npm run test:standalone` runs it.

describe.runIf(process.env.RABBITCTL_BIN)('for another processor', () =>
  withLab('trixie', 'the executable for arm64', arm64),
);

function arm64(lab: () => Lab): void {
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-arm64-'));
  const libraries = join(place, 'root');
  let executable: string;
  let debian: string;
  const ours = (...argv: string[]) => {
    const env = { PATH: process.env.PATH, HOME: place, RABBITCTL_CONFIG: lab().configFile };
    return tryRun(['qemu-aarch64-static', '-L', libraries, executable, ...argv], { env, deadline: 120 });
  };
  const node = () => lab().hosts[0]?.node ?? '';

  beforeAll(async () => {
    await installMissing(['mmdebstrap', 'qemu-user-static'], reportToStderr);
    const clone = await cloneOf(await committedSources(place), join(place, 'clone'), '022');
    ({ standalone: executable, debian } = await buildDebian(clone, '022', 'arm64'));
    const what = ['--architectures=arm64', '--variant=extract', '--include=libc6,libgcc-s1,libstdc++6'];
    await debootstrap('bookworm', libraries, what);
  });
  afterAll(() => rmSync(place, { recursive: true, force: true }));

  test('prints its version and architecture', async () => {
    const { stdout } = await ours('version', '--client');
    expect(stdout).toMatch(/^\d+\.\d+\.\d+\ncommit: .+\nbuild: standalone, Bun .+, linux-arm64\n$/);
  });

  test('its Debian package contains the executable, manual pages and completion', async () => {
    const about = await run(['dpkg-deb', '--info', debian]);
    expect(about).toMatch(/^ Package: rabbitctl\n Version: \d.*\n Architecture: arm64$/m);
    const lines = (await run(['dpkg-deb', '--contents', debian])).split('\n');
    const { size } = statSync(executable);
    const program = lines.find((line) => line.endsWith(' ./usr/bin/rabbitctl'));
    expect(program).toMatch(new RegExp(`^-rwxr-xr-x root/root +${size} `));
    const paths = lines.map((line) => line.split(' ').at(-1));
    const others = ['man/man1/rabbitctl.1.gz', 'bash-completion/completions/rabbitctl', 'doc/rabbitctl/copyright'];
    expect(paths).toEqual(expect.arrayContaining(others.map((path) => `./usr/share/${path}`)));
  });

  test('works over HTTP, through a tunnel and over SSH', async () => {
    const listed = await ours('list_users', '--formatter', 'json');
    expect(listed).toMatchObject({ stderr: '', code: 0 });
    expect(JSON.parse(listed.stdout)).toContainEqual({ user: 'guest', tags: ['administrator'] });
    const tunnelled = await ours('--tunnel', 'list_users');
    expect(tunnelled).toMatchObject({ code: 0, stdout: expect.stringContaining('guest\t[administrator]\n') });
    const onNode = await ours('-n', node(), 'on-node', '--', 'rabbitmqctl', 'version');
    expect(onNode).toMatchObject({ code: 0, stdout: `${lab().version}\n` });
  });

  test('exits with 64 for a mistyped command', async () => {
    const unknown = await ours('list_qeues');
    expect(unknown).toMatchObject({ code: 64, stderr: expect.stringContaining("Did you mean 'list_queues'?") });
  });
}
