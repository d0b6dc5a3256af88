import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { toolArgv } from '../../src/machines/broker/rabbitmqctl.ts';
import { openHost } from '../../src/ssh/ssh-host.ts';
import { runPastSudo } from '../../src/ssh/sudo/run-past-sudo.ts';
import { asRootArgv, runAsRoot } from '../../src/ssh/sudo.ts';
import { run } from '../lab/child-process.ts';
import { unpackedPackage } from '../lab/debian-packages.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { printInLoginShells, quietLoginShells } from '../lab/printing-shell.ts';
import { withLab } from '../lab/with-lab.ts';
import { Operator } from './operator.ts';
import { addFortunes, addPamScript, removeFortunes } from './pam-modules.ts';
import { untilGone, untilRunning, Watched } from './processes.ts';
import { ensureAlone, outputOf } from './states.ts';
import { sudoersLines } from './sudoers-lines.ts';

const addUser =
  'useradd -m -s /bin/bash deploy; cp -r /home/ops/.ssh /home/deploy/; chown -R deploy: /home/deploy/.ssh';
const rootTools = 'deploy ALL=(root) NOPASSWD: /bin/cat, /usr/bin/printf, /bin/kill';
const nodeTools = 'deploy ALL=(rabbitmq) NOPASSWD: /usr/lib/rabbitmq/bin/*';
const usualRules = `${rootTools}\n${nodeTools}, /bin/kill`;

// Each release has another sudo. Debian 11 does not set use_pty, and a broker on Debian 14 has no Python.
withLab('bullseye', 'a PAM module that prints, and a sudo that allows no shell', printingModules);
withLab('bookworm', 'a PAM module that prints, and a sudo that allows no shell', printingModules);
withLab('trixie', 'a PAM module that prints, and a sudo that allows no shell', printingModules);
withLab('forky', 'a PAM module that prints, and a sudo that allows no shell', withoutPython);

function printingModules(lab: () => Lab): void {
  describe('with Python', () => printingPam(lab, ['perl']));
  describe('with Perl', () => printingPam(lab, ['python3']));
  describe('with neither', () => printingPam(lab, ['perl', 'python3']));
}

function withoutPython(lab: () => Lab): void {
  describe('with Perl', () => printingPam(lab, ['python3']));
}

/** @param hidden programs that the login user cannot run */
function printingPam(lab: () => Lab, hidden: readonly string[]): void {
  const hasRelay = hidden.length < 2;
  const setMode = (mode: string) =>
    onHost(`for name in ${hidden.join(' ')}; do [ ! -e /usr/bin/$name ] || chmod ${mode} /usr/bin/$name; done`);
  let host: LabHost;
  let operator: Operator;
  let direct: ReturnType<typeof openHost>;

  const onHost = async (script: string, input?: string) =>
    outputOf(script, await host.run(['sh', '-ec', script], { input }));
  const allow = (rules: string) => onHost('cat > /etc/sudoers.d/deploy', `${rules}\n`);
  const nodeName = () => operator.run('-n', host.node, 'eval', 'node().');

  /** Puts a script in place of sudo for one test. No relay can run then. */
  async function wrapSudo(before = '', after = ''): Promise<void> {
    const script = `#!/bin/sh\n${before}\n/usr/bin/sudo "$@"; code=$?\n${after}\nexit $code\n`;
    await onHost('cat > /usr/local/bin/sudo; chmod 755 /usr/local/bin/sudo', script);
    onTestFinished(async () => void (await onHost('rm /usr/local/bin/sudo')));
  }

  beforeAll(async () => {
    host = lab().hosts.at(-1) as LabHost;
    await ensureAlone(host);
    await onHost(addUser);
    await allow(usualRules);
    await printInLoginShells([host]);
    const [module = ''] = (await run(['find', await unpackedPackage('libpam-script'), '-name', '*.so'])).split('\n');
    await onHost(addPamScript, readFileSync(module, 'base64'));
    await setMode('700');
    operator = new Operator(lab(), { hosts: [host], ssh: { user: 'deploy' } });
    direct = openHost({ host: host.address, user: 'deploy', configFile: lab().sshConfigFile });
    const { stdout } = await direct.run(['sudo', '-n', 'cat', '/dev/null']);
    expect(stdout).toMatch(/recorded as \d+\n.*closed at.*recorded\n/s);
  });
  afterEach(() => allow(usualRules));
  afterAll(async () => {
    operator?.leave();
    await direct?.close();
    await setMode('755');
    await quietLoginShells([host]);
    await onHost('sed -i /pam_script/d /etc/pam.d/sudo; rm -rf /opt/pam /etc/pam.d/pam_script /etc/sudoers.d/deploy');
    await host.run(['userdel', '-rf', 'deploy']);
  });

  test.each([
    ['allows no kill', nodeTools],
    ['logs all output', `Defaults log_output\n${nodeTools}`],
    ['allows a shell only with a password', `deploy ALL=(ALL) ALL\n${nodeTools}`],
  ])('stdout is exact if sudo %s', async (_, rules) => {
    await allow(rules);
    expect(await nodeName()).toEqual({ code: 0, stdout: `${host.node}\n`, stderr: '' });
  });

  test.for([
    ['everything', ['eval', 'node().']],
    ['plugins', ['plugins', 'is_enabled', 'rabbitmq_management']],
    ['looking', ['tls_versions']],
  ] as const)('stdout is exact with the sudoers line "%s" of the docs', async ([name, argv], { skip }) => {
    skip(name === 'looking' && lab().suite === 'bullseye', 'sudo 1.9.5 has no regular expressions');
    await allow('deploy ALL=(ALL) NOPASSWD: ALL');
    const marked = await operator.run('-n', host.node, ...argv);
    expect(marked).toMatchObject({ code: 0, stdout: expect.stringMatching(/\S/), stderr: '' });
    expect(marked.stdout).not.toMatch(/session/i);
    await allow(sudoersLines.get(name) ?? '');
    expect(await operator.run('-n', host.node, ...argv)).toEqual(marked);
  });

  const onlyEval = 'deploy ALL=(rabbitmq) NOPASSWD: /usr/lib/rabbitmq/bin/rabbitmqctl *eval*';

  test.runIf(hasRelay).each([
    ['an unknown module', onlyEval, 'audit'],
    ['that module and pam_exec', onlyEval, 'audit pam_exec'],
    ['two modules, and sudo logs output', `Defaults log_output\n${onlyEval}`, 'pam_script pam_exec'],
    [
      'two modules, and the rule logs output',
      onlyEval.replace('NOPASSWD:', 'NOPASSWD:LOG_OUTPUT:'),
      'pam_script pam_exec',
    ],
    ['two modules, and sudo logs input', `Defaults log_input\n${onlyEval}`, 'pam_script pam_exec'],
  ])('stdout is exact if the words change with each run: %s', async (_, rules, modules) => {
    await allow(rules);
    await onHost(`mkdir -p /opt/pam/saved; set -- ${modules}${addFortunes}`);
    onTestFinished(async () => void (await onHost(removeFortunes)));
    expect(await nodeName()).toEqual({ code: 0, stdout: `${host.node}\n`, stderr: '' });
    const long = await operator.run('-n', host.node, 'eval', 'binary:copy(<<"ab">>, 200000).');
    expect({
      ...long,
      stdout: long.stdout.replaceAll(/ab|\s/g, ''),
      pairs: long.stdout.split('ab').length - 1,
    }).toEqual({ code: 0, stdout: '<<"">>', stderr: '', pairs: 200_000 });
  });

  test('no output is lost if sudo keeps the real user', async () => {
    await allow(`Defaults stay_setuid\n${usualRules}`);
    expect(await runAsRoot(direct, ['/usr/bin/printf', 'own'])).toMatchObject({ code: 0, stdout: 'own' });
  });

  test('no output is lost if sudo logs it and has a wrapper', async () => {
    await allow(`Defaults log_output\n${nodeTools}`);
    await wrapSudo();
    expect(await nodeName()).toEqual({ code: 0, stdout: `${host.node}\n`, stderr: '' });
  });

  /** Runs `eval`, and tells by a file whether it ran. */
  async function evalOnce(runner: Operator) {
    const file = '/var/lib/rabbitmq/evaluated';
    const finished = await runner.run('-n', host.node, 'eval', `file:write_file("${file}", "").`);
    return { ...finished, hasRun: (await host.run(['rm', file])).code === 0 };
  }
  const succeeded = { code: 0, stdout: 'ok\n', stderr: '', hasRun: true };
  const refused = { code: 77, stdout: '', stderr: expect.stringContaining('the command did not run'), hasRun: false };

  function exactOperator(): Operator {
    const exact = new Operator(lab(), { hosts: [host], ssh: { user: 'deploy', exact_output: true } });
    onTestFinished(() => exact.leave());
    return exact;
  }

  test('if the text differs from its sample, stdout stays empty and a change keeps its exit code', async () => {
    await wrapSudo();
    await onHost(`mkdir -p /opt/pam/saved; set -- audit${addFortunes}`);
    onTestFinished(async () => void (await onHost(removeFortunes)));
    const stderr = expect.stringContaining('withheld');
    expect(await evalOnce(operator)).toEqual({ code: 69, stdout: '', stderr, hasRun: true });
    expect(await operator.run('-n', host.node, 'force_gc')).toEqual({ code: 0, stdout: '', stderr });
  });

  test('exact_output runs a command only with marks or the relay', async () => {
    const exact = exactOperator();
    await allow('deploy ALL=(ALL) NOPASSWD: ALL');
    expect(await evalOnce(exact)).toEqual(succeeded);
    await allow(onlyEval);
    expect(await evalOnce(exact)).toEqual(hasRelay ? succeeded : refused);
    await allow(usualRules);
    await wrapSudo();
    expect(await evalOnce(exact)).toEqual(refused);
  });

  test('with silent modules, exact_output works, and the text of a wrapper is left out', async () => {
    await onHost('cp /etc/pam.d/sudo /opt/pam/sudo; sed -i "/pam_script/d; /pam_exec/d" /etc/pam.d/sudo');
    onTestFinished(async () => void (await onHost('mv /opt/pam/sudo /etc/pam.d/')));
    expect(await evalOnce(exactOperator())).toEqual(hasRelay ? succeeded : refused);
    await wrapSudo('[ "$2" = -l ] || echo Audit begins', 'echo Audit ends');
    for (const rules of [usualRules, 'deploy ALL=(ALL) NOPASSWD: ALL']) {
      await allow(rules);
      expect(await evalOnce(operator)).toEqual(succeeded);
    }
  });

  test.skipIf(hasRelay)('without exact_output, a warning follows if sudo allows no sample', async () => {
    await allow(onlyEval);
    expect(await nodeName()).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(host.node),
      stderr: expect.stringMatching(/^warning: stdout may contain text from sudo or PAM/),
    });
  });

  test('a run for a terminal gets no mark and no sample, even if stdout is a pipe', async () => {
    const { stdout } = await runPastSudo(direct, toolArgv('rabbitmqctl', ['--version']), { isUnfiltered: true });
    expect(stdout).toContain('recorded');
    expect(stdout).not.toContain('rabbitctl');
  });

  test("a node tool's stdout and exit code are its own", async () => {
    expect(await nodeName()).toEqual({
      code: 0,
      stdout: `${host.node}\n`,
      stderr: '',
    });
    const failed = await operator.run('-n', host.node, 'eval', 'exit(no).');
    expect(failed).toEqual({ code: 69, stdout: '', stderr: 'Error:\nno\n' });
  });

  test('a refusal of sudo is still recognised', async () => {
    await expect(runAsRoot(direct, ['id'])).rejects.toThrow(/sudo on .* id/);
  });

  test('arguments arrive unchanged', async () => {
    const words = ['', ' a  b ', "it's", '"$word1"', '`id`', '\\', '*', 'two\nlines\n', '-n', '日本'];
    const { stdout } = await runAsRoot(direct, ['/usr/bin/printf', '[%s]', ...words]);
    expect(stdout).toBe(words.map((word) => `[${word}]`).join(''));
  });

  test('any bytes pass through stdin and stdout', async () => {
    const input = randomBytes(4 << 20);
    const chunks: Uint8Array[] = [];
    const { code } = await runPastSudo(direct, asRootArgv(['cat']), {
      input,
      onOutput: (stream, chunk) => void (stream === 'stdout' && chunks.push(chunk)),
    });
    expect({ code, isSame: Buffer.concat(chunks).equals(input) }).toEqual({ code: 0, isSame: true });
  });

  test('Ctrl-C ends the tool on the host', async () => {
    const command = new Watched(operator.start('log_tail_stream'));
    await untilRunning(host, 'log_tail_stream');
    await command.says('Streaming logs');
    command.child.kill('SIGINT');
    expect(await command.ended).toMatchObject({ code: 130, stdout: expect.not.stringContaining('recorded') });
    await untilGone(host, 'log_tail_stream');
  });
}
