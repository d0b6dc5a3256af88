import { spawn } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { windowsLine } from '../../src/system/windows-words.ts';
import { json, serve, serveRaw } from '../api/servers.ts';
import { ensureAlone, members, runningMembers, toolSays } from '../hosts/states.ts';
import { run as runOnLinux } from '../lab/child-process.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { reportToStderr } from '../lab/report.ts';
import { until } from '../lab/until.ts';
import * as wine from '../lab/wine.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { me, noSshd, Scratch } from '../ssh/sshd.ts';
import { freshCluster, installedOn } from './cluster-of-lab.ts';
import { toldBy, UpgradeOperator } from './upgrade-operator.ts';

const { cmd, executable, onLinux, profile, writeOnWindows } = wine;
const work = `${profile}\\work`;
const programs = ['rabbitctl', executable];
/** Each shell of Windows would change a part of this. */
const awkward = 'a&b ^c %OS% $d "e" (f)|g!\\';

const reason = wine.wineUnavailable();
describe.skipIf(reason)(`a client on Windows, under Wine${reason ? `: skipped, this machine ${reason}` : ''}`, () => {
  beforeAll(() => wine.setUpWine(reportToStderr));
  beforeAll(() => wine.buildSshStandIn(`${work}\\openssh`));
  afterAll(() => wine.stopWine());
  describe.each(programs)('without a broker: %s', withoutBroker);
  withOwnLab({ suite: 'trixie', hosts: 2, prefix: 'win' }, 'against Linux hosts', withHosts);
});

const lineOf = (program: string, words: readonly string[]): string =>
  windowsLine(['rabbitctl', ...words]).replace('rabbitctl', program);

/** A batch file that passes its arguments to a script, as the shims of npm and many tools do. */
function writeTool(name: string, script: string): void {
  writeOnWindows(`${work}\\${name}.js`, script);
  writeOnWindows(`${work}\\${name}.cmd`, `@node "%~dp0${name}.js" %*\n`);
}

function withoutBroker(program: string): void {
  const run = (...words: readonly string[]) => cmd(lineOf(program, words));

  test('takes the password from a .cmd file, whose arguments stay text', async () => {
    const logins: string[] = [];
    const { port } = await serve((request, response) => {
      logins.push(atob(request.headers.authorization?.slice('Basic '.length) ?? ''));
      json(response, []);
    });
    writeTool('secret', 'console.log(process.argv[2])');
    const api = `url = "http://127.0.0.1:${port}", username = "ops", password_command = ["secret", '${awkward}']`;
    writeOnWindows(`${work}\\mock.toml`, `[defaults]\napi = { ${api} }\n`);
    expect(await run('--config', '~\\work\\mock.toml', 'list_users')).toMatchObject({ code: 0, stderr: '' });
    expect(logins.at(-1)).toBe(`ops:${awkward}`);
  });

  test('keeps an OAuth token in the local data of the user, and uses it again', async () => {
    let issued = 0;
    const { port } = await serve(({ url }, response) =>
      json(response, url === '/token' ? { access_token: `t${++issued}`, token_type: 'Bearer', expires_in: 3600 } : []),
    );
    writeOnWindows(`${work}\\client-secret`, 'secret\n');
    const oauth = `token_url = "http://127.0.0.1:${port}/token", client_id = "ops", client_secret_file = "client-secret"`;
    writeOnWindows(
      `${work}\\oauth.toml`,
      `[defaults]\napi = { url = "http://127.0.0.1:${port}", oauth = { ${oauth} } }\n`,
    );
    for (const _ of [1, 2])
      expect(await run('--config', 'oauth.toml', 'list_users')).toMatchObject({ code: 0, stderr: '' });
    expect(issued).toBe(1);
    expect(readdirSync(onLinux(`${profile}\\AppData\\Local\\rabbitctl\\tokens`))).not.toEqual([]);
  });

  test.skipIf(noSshd)("follows OpenSSH's config, with its agent and a ProxyCommand", async ({ onTestFinished }) => {
    const scratch = await Scratch.create();
    const sshd = await scratch.start('sshd');
    const agent = spawn('ssh-agent', ['-D', '-a', scratch.path('agent')], { stdio: 'ignore' });
    onTestFinished(() => scratch.remove().then(() => void agent.kill()));
    await until('the agent', () => existsSync(scratch.path('agent')));
    await runOnLinux(['env', `SSH_AUTH_SOCK=${scratch.path('agent')}`, 'ssh-add', scratch.path('id')]);
    const bridge = await serveRaw((socket) => socket.pipe(connect(scratch.path('agent'))).pipe(socket));
    const dial = (port: number | string) => `require('net').connect(${port}, '127.0.0.1').on('error', () => {})`;
    const pipe = JSON.stringify('\\\\.\\pipe\\openssh-ssh-agent');
    const listen = `require('net').createServer((s) => s.on('error', () => {}).pipe(${dial(bridge.port)}).pipe(s)).listen(${pipe}, () => console.log(process.pid))`;
    writeTool('agent', listen);
    const listening = wine.startCmd('agent');
    const pid = await until('the pipe of the agent', () => listening.stdout().trim() || undefined);
    onTestFinished(async () => void (await cmd(`taskkill /f /pid ${pid}`)));

    writeTool('relay', `process.stdin.pipe(${dial('process.argv[2]')}).pipe(process.stdout)`);
    const knownHosts = `${profile}/.ssh/other_hosts`;
    writeOnWindows(knownHosts, `[127.0.0.2]:${sshd.port} ${await scratch.publicKey('sshd/host')}\n`);
    // Nothing listens at this address, so only the ProxyCommand leads to sshd.
    const answer = `user ${me}\nhostname 127.0.0.2\nport ${sshd.port}\nproxycommand relay %p\nuserknownhostsfile ${knownHosts} ${knownHosts}2\n`;
    const { port } = await serve((_, response) => json(response, []));
    const line = `${program} --config NUL --ssh mq1 --tunnel --url http://localhost:${port} list_users`;
    const withAnswer = (text: string) => {
      writeOnWindows(`${work}\\ssh-answer`, text);
      return cmd(`set PATH=${work}\\openssh;%PATH%`, line);
    };
    expect(await withAnswer(answer)).toMatchObject({ code: 0, stderr: '' });
    expect((await withAnswer(`${answer}revokedhostkeys C:/revoked\n`)).stderr).toContain('cannot use on Windows');
  });

  test('explains JSON in single quotes', async () => {
    const { code, stderr } = await cmd(`${program} --config NUL set_policy a b '{"max-length":1}'`);
    expect(code).not.toBe(0);
    expect(stderr).toContain('"{""max-length"":10}"');
  });

  test('refuses a node on this machine', async () => {
    const { code, stderr } = await run('--config', 'NUL', 'stop_app');
    expect({ code, stderr }).toEqual({ code: 69, stderr: expect.stringContaining('pass --api-only') });
  });

  test('makes batch files that act as the node tools, and removes them', async () => {
    expect(await run('install-links', '.')).toMatchObject({ code: 0 });
    expect((await cmd('rabbitmq-plugins.bat enable --help')).stdout).toContain('rabbitmq-plugins enable');
    expect(await cmd('rabbitmqctl.bat --config NUL list_users --nonsense')).toMatchObject({ code: 64 });
    expect(await run('install-links', '--remove', '.')).toMatchObject({ code: 0 });
    expect(existsSync(onLinux(`${work}\\rabbitmqctl.bat`))).toBe(false);
  });
}

/** Each test continues from the state that the previous one left. */
function withHosts(lab: () => Lab): void {
  let first: LabHost;
  let second: LabHost;
  let linux: UpgradeOperator;
  const knownHosts = `${profile}\\.ssh\\known_hosts`;

  beforeAll(async () => {
    const { hosts, username, password, keyFile, knownHostsFile } = lab();
    [first, second] = hosts as [LabHost, LabHost];
    await ensureAlone(first, second);
    linux = new UpgradeOperator(lab());
    writeOnWindows(`${profile}\\.ssh\\id_ed25519`, readFileSync(keyFile, 'utf8'));
    writeOnWindows(knownHosts, readFileSync(knownHostsFile, 'utf8'));
    const nodes = hosts.map(
      ({ node, address }) =>
        `[clusters.lab.node."${node}"]\napi = { url = "http://${address}:15672" }\nssh = { host = "${address}" }\n`,
    );
    const cluster = `nodes = ["${first.node}", "${second.node}"]\napi = { username = "${username}", password = "${password}" }`;
    const config = `default = "lab"\n[clusters.lab]\n${cluster}\nssh = { user = "ops" }\n${nodes.join('')}`;
    writeOnWindows(`${profile}\\AppData\\Roaming\\rabbitctl\\config.toml`, config);
  });
  afterAll(() => linux?.leave());

  async function done(program: string, ...words: readonly string[]): Promise<string> {
    const ran = await cmd(lineOf(program, words));
    expect(ran.code, `${words.join(' ')}\n${ran.stdout}${ran.stderr}`).toBe(0);
    return ran.stdout;
  }

  /** Starts a run, and kills it when it enters a state. Does not end its batch file, which reports the death. */
  async function killIn(state: string, program: string, ...words: readonly string[]): Promise<void> {
    const running = wine.startCmd(lineOf(program, [...words, '--yes', '--json']));
    const reached = until(state, () => running.stdout().includes(`"state":"${state}"`), { seconds: 600 });
    expect(await Promise.race([reached, running.finished])).toBe(true);
    const locks = onLinux(`${profile}\\.local\\state\\rabbitctl\\locks`);
    const { pid } = JSON.parse(readFileSync(`${locks}/${readdirSync(locks)[0]}`, 'utf8'));
    expect(await cmd(`taskkill /f /pid ${pid}`)).toMatchObject({ code: 0 });
    expect((await running.finished).stdout).not.toContain('"event":"ended"');
  }

  test.each(programs)('the six main commands: %s', async (program) => {
    for (const words of [['stop_app'], ['reset'], ['join_cluster', first.node], ['start_app']])
      await done(program, '-n', second.node, ...words);
    expect(await runningMembers(first)).toEqual([first.node, second.node]);
    expect(await done(program, 'cluster_status')).toContain(second.node);
    await done(program, 'set_policy', awkward, '^short[.]', '{"max-length":10}');
    const policies = JSON.parse(await toolSays(second, 'list_policies', '--formatter', 'json'));
    expect(policies).toMatchObject([{ name: awkward, pattern: '^short[.]' }]);
    await done(program, 'clear_policy', awkward);
    await done(program, '-n', second.node, 'stop_app');
    await done(program, '-n', first.node, 'forget_cluster_node', second.node);
    expect(await members(first)).toEqual([first.node]);
    await second.reset();
  });

  test.each(programs)('refuses a changed host key, even if new keys are accepted: %s', async (program) => {
    const known = readFileSync(lab().knownHostsFile, 'utf8');
    const otherKey = readFileSync(`${lab().keyFile}.pub`, 'utf8');
    writeOnWindows(knownHosts, `${first.address} ${otherKey}`);
    const { stderr } = await cmd(lineOf(program, ['-n', first.node, '--accept-new-host-keys', 'eval', '1.']));
    writeOnWindows(knownHosts, known);
    expect(stderr).toContain(`-f "${profile}/.ssh/known_hosts"`);
  });

  test.each(programs)('watch draws its screen: %s', async (program) => {
    const [command = '', ...words] = wine.onConsole(`${program} watch`);
    const child = spawn(command, words);
    const ended = new Promise((resolve) => child.once('close', resolve));
    let screen = '';
    child.stdout.on('data', (chunk) => {
      screen += chunk;
    });
    await until('the screen', () => screen.replace(/[\r\n]/g, '').includes(first.node)).finally(() =>
      child.stdin.write('q'),
    );
    expect(screen).not.toContain('"version":1');
    const code = await ended;
    // Bun reads keys with a function that Windows has and Wine 10 lacks.
    if (!screen.includes('unimplemented function KERNEL32.dll.ReadConsoleInputExW')) expect(code).toBe(0);
  });

  test('an upgrade is killed, resumed by the other package, and calls a .cmd hook', async () => {
    const { patch1 } = await freshCluster(lab());
    await linux.awaitUnblocked('rolling-restart', 'plan');
    const upgrade = ['rolling-upgrade', '--to', patch1, '--skip-trial', '--hook-after'];
    const refused = await cmd(lineOf('rabbitctl', [...upgrade, 'check.sh', '--yes']));
    expect(refused).toMatchObject({ code: 69, stdout: expect.stringContaining('cannot start the program check.sh') });

    writeTool(
      'hook',
      "fs = require('fs'); fs.appendFileSync('hook.log', process.env.NODE + ' ' + process.argv[2] + '\\n')",
    );
    await killIn('install', 'rabbitctl', ...upgrade, JSON.stringify(['hook', awkward]));
    const advice = /To resume: +(.*)/.exec((await cmd('rabbitctl rolling-upgrade status')).stdout)?.[1] ?? '';
    const resumed = await cmd(advice.replace('rabbitctl', executable));
    expect(resumed.code, `${advice}\n${resumed.stdout}${resumed.stderr}`).toBe(0);
    expect(await Promise.all([first, second].map(installedOn))).toEqual(
      Array(2).fill(`install ok installed ${patch1}`),
    );
    const calls = readFileSync(onLinux(`${work}\\hook.log`), 'utf8')
      .trimEnd()
      .split('\n');
    expect(calls.toSorted()).toEqual([first, second].map(({ node }) => `${node} ${awkward}`));
  });

  test('Linux takes over a restart that was killed on Windows', async () => {
    await linux.awaitUnblocked('rolling-restart', 'plan');
    await killIn('stop', executable, 'rolling-restart', '--nodes', second.node);
    const resumed = await linux.run('rolling-restart', 'resume', '--take-over');
    expect(resumed.code, toldBy(resumed)).toBe(0);
  });

  test('Windows takes over a restart that was killed on Linux, and replaces its local path', async () => {
    await linux.awaitUnblocked('rolling-restart', 'plan');
    const restart = ['rolling-restart', '--nodes', second.node, '--cold-backup', '--backup-dir', `${linux.home}/saved`];
    await linux.start([...restart, '--yes'], (event, child) => {
      if (event.event === 'state' && event.state === 'stop') child.kill('SIGKILL');
    }).ended;
    await done('rabbitctl', 'rolling-restart', 'resume', '--take-over');
    expect(readdirSync(onLinux(`${work}\\saved`))).toContainEqual(expect.stringContaining(`${second.node}.tar.gz`));
  });

  test('Linux restores a cold backup of Windows', async () => {
    await linux.awaitUnblocked('rolling-restart', 'plan');
    await done('rabbitctl', 'add_vhost', 'saved');
    await done(executable, 'backup', 'my backup', '--cold', '--yes');
    await done('rabbitctl', 'delete_vhost', 'saved');
    const restored = await linux.run(
      'restore',
      onLinux(`${work}\\my backup`),
      '--definitions',
      '--configuration',
      '--yes',
    );
    expect(restored.code, toldBy(restored)).toBe(0);
    expect(await toolSays(first, 'list_vhosts')).toContain('saved');
    const { nodes } = JSON.parse(readFileSync(onLinux(`${work}\\my backup\\manifest.json`), 'utf8'));
    expect(nodes[0].data.path).toBe(`nodes/${nodes[0].name}/data.tar.gz`);
  });
}
