import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { parseReport } from '../output/parse-report.ts';
import { runsTier } from '../runner/tiers.ts';
import { runAndAct } from '../upgrade-hosts/run-with-fault.ts';
import { type Ran, UpgradeOperator } from '../upgrade-hosts/upgrade-operator.ts';
import { asAdministrator } from './as-administrator.ts';
import { killRestore } from './kills.ts';
import { ensureCluster, toolSays } from './states.ts';
import { lastHosts } from './two-hosts.ts';

/** Backs up a real cluster, compares the backup with it, and restores it. */
withLab('trixie', 'backup, restore and definitions of a cluster', (lab) => {
  let [one, two] = [] as unknown as [LabHost, LabHost];
  let operator: UpgradeOperator;
  let place = '';
  const backup = () => join(place, 'backup');

  beforeAll(async () => {
    [one, two] = lastHosts(lab());
    await ensureCluster(one, two);
    operator = new UpgradeOperator(lab());
    place = mkdtempSync(join(tmpdir(), 'rabbitctl-backup-'));
    await ask('PUT', 'queues/%2F/orders', { durable: true, arguments: { 'x-max-length': 10 } });
    await ask('PUT', 'policies/%2F/ttl', { pattern: '^x', definition: { 'message-ttl': 1000 }, 'apply-to': 'queues' });
    await two.run(['sh', '-c', `echo '-----BEGIN PRIVATE KEY-----' > /etc/rabbitmq/tls.pem`]);
  });
  afterAll(async () => {
    operator?.leave();
    if (place !== '') rmSync(place, { recursive: true, force: true });
    await Promise.all(lab().hosts.map((host) => host.reset()));
  });

  const ask = (method: string, path: string, body?: object) => asAdministrator(lab(), one)(method, path, body);
  /** Selects the cluster with -n, because the config file also lists hosts that are not members. */
  const run = (...argv: readonly string[]) => operator.run('-n', one.node, ...argv);
  const parameters = () => toolSays(one, 'list_global_parameters', '--quiet');
  const last = ({ code, events }: Ran) => {
    const event = events.at(-1);
    return `${code} ${event?.event === 'ended' ? event.outcome : event?.event}`;
  };

  test('backup: plan writes nothing; the backup is complete, private and has no private keys', async () => {
    expect((await run('backup', 'plan', backup())).code).toBe(0);
    expect(existsSync(backup())).toBe(false);
    const { code, stdout, stderr } = await run('backup', backup());
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    const { manifest } = parseReport(stdout);
    expect(manifest).toEqual(JSON.parse(readFileSync(join(backup(), 'manifest.json'), 'utf8')));
    expect(manifest.nodes.map(({ name }: { name: string }) => name)).toEqual([one.node, two.node]);
    expect(manifest.nodes[1]).toMatchObject({
      leftOut: ['/etc/rabbitmq/tls.pem'],
      files: expect.arrayContaining([expect.objectContaining({ path: '/etc/rabbitmq/enabled_plugins' })]),
    });
    const modes = ['.', 'manifest.json', 'definitions.json', `nodes/${two.node}/configuration.tar.gz`];
    expect(modes.map((file) => (statSync(join(backup(), file)).mode & 0o777).toString(8))).toEqual([
      '700',
      '600',
      '600',
      '600',
    ]);
    expect((await run('backup', backup())).code).toBe(65);
  });

  test('backup: holds the cookie only with --with-secrets, under any name', async () => {
    const folder = '/etc/rabbitmq/copies';
    const script = `mkdir $1 && cd $1 && cookie=$(cat /var/lib/rabbitmq/.erlang.cookie) && printf %s "$cookie"
        echo "$cookie" > 'shared [1]'; echo former > erlang.cookie; echo "ERL_ARGS='-setcookie $cookie'" > env
        echo '# -setcookie is not set' > kept`;
    const cookie = (await two.run(['sh', '-c', script, 'sh', folder])).stdout;
    onTestFinished(async () => void (await two.run(['rm', '-r', folder])));
    const saved = async (name: string, ...options: string[]) => {
      const { code, stdout, stderr } = await run('backup', join(place, name), ...options);
      expect(code, stdout + stderr).toBe(0);
      const archive = gunzipSync(readFileSync(join(place, name, 'nodes', two.node, 'configuration.tar.gz')));
      return [cookie, 'copies/erlang.cookie', 'copies/kept'].map((text) => archive.includes(text));
    };
    expect(await saved('plain')).toEqual([false, false, true]);
    expect(await saved('secrets', '--with-secrets')).toEqual([true, true, true]);
  });

  test.runIf(runsTier('all'))('backup: names the node that is down, and leaves no directory', async () => {
    await two.stopBroker();
    try {
      expect(await run('backup', join(place, 'partial'))).toMatchObject({
        code: 69,
        stderr: expect.stringContaining(`${two.node} cannot be backed up`),
      });
      expect(existsSync(join(place, 'partial'))).toBe(false);
    } finally {
      await two.startBroker();
    }
  });

  test('diff-definitions: exits with 0 through any node, and with 1 after a change', async () => {
    expect(await run('diff-definitions', backup())).toMatchObject({ code: 0 });
    expect(await run('diff-definitions', backup(), two.node)).toMatchObject({ code: 0 });
    await ask('DELETE', 'queues/%2F/orders');
    const { code, stdout } = await run('diff-definitions', backup());
    expect({ code, ...JSON.parse(stdout) }).toMatchObject({
      code: 1,
      differences: [{ kind: 'queues', vhost: '/', name: 'orders', change: 'removed' }],
    });
  });

  test('restore: refuses a modified file and changes nothing', async () => {
    const file = join(backup(), 'definitions.json');
    const text = readFileSync(file, 'utf8');
    writeFileSync(file, `${text} `);
    const { code, events } = await run('restore', backup(), '--definitions', '--yes');
    writeFileSync(file, text);
    expect({ code, events }).toMatchObject({
      code: 69,
      events: expect.arrayContaining([
        expect.objectContaining({ event: 'verdict', check: 'checksums', level: 'blocker' }),
      ]),
    });
    expect(await toolSays(one, 'list_queues', 'name', '--quiet')).not.toContain('orders');
    expect(await parameters()).not.toContain('rabbitctl_');
    // It also refuses to restore data while the nodes run.
    expect((await run('restore', backup(), '--data', '--yes')).code).toBe(65);
  });

  test('restore plan: names the node whose archive was bad when it was backed up', async () => {
    const path = `nodes/${two.node}/configuration.tar.gz`;
    const kept = ['manifest.json', path].map(
      (file) => [join(backup(), file), readFileSync(join(backup(), file))] as const,
    );
    const bad = Buffer.concat([Buffer.from('Last login: today\n'), readFileSync(join(backup(), path))]);
    writeFileSync(join(backup(), path), bad);
    const manifest = JSON.parse(readFileSync(join(backup(), 'manifest.json'), 'utf8'));
    manifest.nodes[1].configuration.sha256 = createHash('sha256').update(bad).digest('hex');
    writeFileSync(join(backup(), 'manifest.json'), JSON.stringify(manifest));
    const { code, stdout } = await run('restore', 'plan', backup(), '--configuration');
    for (const [file, bytes] of kept) writeFileSync(file, bytes);
    expect(code).toBe(69);
    expect(parseReport(stdout).verdicts).toContainEqual({
      ...{ check: 'archives', level: 'blocker', node: two.node },
      message: expect.stringContaining(`${path} cannot be unpacked: incorrect header check`),
    });
  });

  test('exports, imports, compares and backs up the definitions of a cluster named Köln', async () => {
    await ask('PUT', 'cluster-name', { name: 'Köln' });
    try {
      const [file, directory] = [join(place, 'koeln.json'), join(place, 'koeln')];
      const byTool = { code: 0, stderr: expect.stringMatching(/^Asking the node's own rabbitmqctl: .*"Köln"\n$/) };
      expect(await run('export_definitions', file)).toMatchObject(byTool);
      expect(readFileSync(file, 'utf8')).toContain('"Köln"');
      expect(await run('import_definitions', file, '--dry-run')).toMatchObject({
        code: 0,
        stderr: expect.stringMatching(/^Asking .*"Köln"\n--dry-run: nothing was changed.\n$/),
      });
      expect(await run('import_definitions', file)).toMatchObject({ code: 0 });
      expect(await run('backup', directory)).toMatchObject(byTool);
      expect(await run('diff-definitions', directory)).toMatchObject(byTool);
      const refused = await run('--api-only', 'diff-definitions', file);
      expect(refused).toMatchObject({ code: 69, stderr: expect.stringContaining('while the cluster is named') });
    } finally {
      // Restores the default cluster name (that of the first node), which definitions do not contain.
      await ask('DELETE', 'global-parameters/cluster_name');
    }
  });

  test.runIf(runsTier('all')).each(['export', 'import'] as const)(
    'restore: aborts after a kill in %s',
    async (state) => {
      const argv = ['-n', one.node, 'restore', backup(), '--definitions', '--yes'];
      await runAndAct(operator, argv, { event: 'state', state }, async (child) => child.kill('SIGKILL'));
      expect(last(await run('restore', 'abort', '--yes'))).toBe('76 aborted');
      expect(await parameters()).not.toContain('rabbitctl_');
    },
  );

  test('restore: aborts although the backup directory is gone and the login has no sudo', async () => {
    const withoutSudo = new UpgradeOperator(lab(), 'nosudo');
    onTestFinished(() => withoutSudo.leave());
    const copy = join(place, 'copy');
    cpSync(backup(), copy, { recursive: true });
    await ask('DELETE', 'policies/%2F/ttl');
    const argv = ['-n', one.node, 'restore', copy, '--definitions', '--yes'];
    await runAndAct(withoutSudo, argv, { event: 'state', state: 'export' }, async (child) => child.kill('SIGKILL'));
    rmSync(copy, { recursive: true });
    expect(last(await withoutSudo.run('-n', one.node, 'restore', 'abort', '--yes'))).toBe('76 aborted');
    expect(await parameters()).not.toContain('rabbitctl_');
    expect((await run('restore', backup(), '--definitions', '--yes')).code).toBe(0);
  });

  test('restore: resumes after a kill while writing files, and is idempotent', async () => {
    await ask('DELETE', 'policies/%2F/ttl');
    await two.run([
      'sh',
      '-c',
      'cp -p /etc/rabbitmq/rabbitmq.conf /root; echo "# changed" >> /etc/rabbitmq/rabbitmq.conf',
    ]);
    await killRestore(operator, one.node, backup());
    const same =
      'cmp /etc/rabbitmq/rabbitmq.conf /root/rabbitmq.conf && stat -c %U:%a /etc/rabbitmq/rabbitmq.conf /root/rabbitmq.conf | uniq | wc -l';
    expect((await two.run(['sh', '-c', same])).stdout.trim()).toBe('1');
    expect(await parameters()).not.toContain('rabbitctl_');
    const argv = ['-n', one.node, 'restore', backup(), '--definitions', '--configuration', '--yes'];
    expect(last(await operator.run(...argv))).toBe('0 nothing-to-do');
  });

  test('restore: reports newer files, and refuses to change the password of the current user', async () => {
    const late = '/etc/rabbitmq/conf.d/90-late.conf';
    await two.run(['sh', '-c', `mkdir -p /etc/rabbitmq/conf.d; echo '# late' > ${late}`]);
    const plan = await run('restore', 'plan', backup(), '--configuration');
    await two.run(['rm', late]);
    const verdicts = (ran: Ran) => JSON.parse(ran.stdout).verdicts;
    expect(verdicts(plan)).toContainEqual(
      expect.objectContaining({
        check: 'files',
        level: 'warning',
        node: two.node,
        message: expect.stringContaining(late),
      }),
    );
    const { username } = lab();
    const { users } = (await ask('GET', 'definitions')) as { users: { name: string; password_hash: string }[] };
    const user = users.find(({ name }) => name === username);
    const [changed, file] = ['changed-since-the-backup', join(place, 'password')];
    writeFileSync(file, changed, { mode: 0o600 });
    await ask('PUT', `users/${username}`, { password: changed, tags: 'administrator' });
    const refused = await run('restore', backup(), '--definitions', '--yes', '--password-file', file);
    const asBefore = { password_hash: user?.password_hash, tags: 'administrator' };
    await asAdministrator({ ...lab(), password: changed }, one)('PUT', `users/${username}`, asBefore);
    expect(refused.code).toBe(69);
    expect(refused.events).toContainEqual(
      expect.objectContaining({ check: 'definitions', level: 'blocker', message: expect.stringContaining(username) }),
    );
    expect(await parameters()).not.toContain('rabbitctl_');
  });

  test('import_definitions: fails for a conflicting queue, which the broker keeps', async () => {
    const file = join(place, 'conflict.json');
    const queue = { name: 'orders', vhost: '/', durable: true, auto_delete: false, arguments: { 'x-max-length': 99 } };
    writeFileSync(file, JSON.stringify({ queues: [queue, { ...queue, name: 'new' }] }));
    const dry = await run('import_definitions', file, '--dry-run');
    expect(JSON.parse(dry.stdout)).toMatchObject({ added: [{ name: 'new' }], changed: [], kept: [{ name: 'orders' }] });
    expect(await toolSays(one, 'list_queues', 'name', '--quiet')).not.toContain('new');
    const { code, stderr } = await run('import_definitions', file);
    expect({ code, stderr }).toEqual({
      code: 69,
      stderr: expect.stringContaining('queue orders in / already existed and was not changed'),
    });
    expect(dry.code).toBe(69);
    expect(await toolSays(one, 'list_queues', 'name', 'arguments', '--quiet')).toContain('10');
  });

  test('rebalance-leaders: makes the planned moves, and is idempotent', async () => {
    const given = { 'x-queue-type': 'quorum', 'x-queue-leader-locator': 'client-local' };
    for (const at of [1, 2, 3, 4]) await ask('PUT', `queues/%2F/r${at}`, { durable: true, arguments: given });
    // Queue statistics are up to five seconds old.
    await expect
      .poll(async () => JSON.parse((await run('rebalance-leaders', 'plan')).stdout), { timeout: 60_000, interval: 500 })
      .toMatchObject({ most: 2, moves: [{}, {}], nodes: { [one.node]: 4, [two.node]: 0 }, stuck: [] });
    expect((await run('rebalance-leaders')).code).toBe(64);
    const { code, stdout } = await run('rebalance-leaders', '--yes');
    expect({ code, ...JSON.parse(stdout) }).toMatchObject({
      ...{ code: 0, after: { [one.node]: 2, [two.node]: 2 }, leaderless: [] },
      moved: Array(2).fill({ from: one.node, to: two.node }),
    });
    expect(JSON.parse((await run('rebalance-leaders', '--yes')).stdout)).toMatchObject({ moved: [] });
  });
});
