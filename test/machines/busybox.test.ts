// The Alpine image has BusyBox. With it, and with any program that fails, a script gives GNU's answer or fails loudly.

import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { withBrokerPaths } from '../../src/machines/broker/broker-scripts.ts';
import { parseDataContents } from '../../src/operations/repair-node/node-data.ts';
import { script } from '../../src/ssh/script.ts';
import { describeUnless } from '../helpers/skipping.ts';
import { installMissing, labUnavailable } from '../lab/debian-packages.ts';
import { reportToStderr } from '../lab/report.ts';

const node = 'rabbit@mq1';
const data = `home/mnesia/${node}`;
const repair = (name: string) => script(`operations/repair-node/scripts/${name}.sh`);
const backup = (name: string) => script(`runs/backup-files/scripts/${name}.sh`);
const contents = repair('data-contents');
const places = withBrokerPaths(node) + backup('data-places');
const configuration = backup('list-configuration');
const stopped = script('checks/survey/scripts/stopped-machine.sh');

describeUnless(labUnavailable(), 'the scripts for the nodes', () => {
  let top = '';
  let place = '';
  const shell = (text: string) => execFileSync('sh', ['-ec', text], { cwd: place, encoding: 'utf8' });
  const program = (name: string, text: string) =>
    writeFileSync(join(place, 'bin', name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });

  beforeAll(async () => {
    await installMissing(['busybox'], reportToStderr);
    top = realpathSync(mkdtempSync(join(tmpdir(), 'rabbitctl-busybox-')));
    chmodSync(top, 0o755);
    place = join(top, 'machine');
    // Debian builds BusyBox without these applets of Alpine's.
    const setUp = `mkdir applets; busybox --install -s applets
      for name in flock su; do ln -sf "$(command -v $name)" applets/; done`;
    execFileSync('sh', ['-ec', setUp], { cwd: top });
  }, 600_000);
  afterAll(() => rmSync(top, { recursive: true }));

  /** A stopped node with a queue of each type. The user nobody stands for rabbitmq. */
  function newMachine(layout = ':', quorum = `${data}/quorum`, stream = `${data}/stream`): void {
    rmSync(place, { recursive: true, force: true });
    mkdirSync(place, { mode: 0o755 });
    shell(`queue=${data}/msg_stores/vhosts/V/queues; mkdir -p bin etc/rabbitmq/conf.d $queue/A $queue/B
      ${layout}
      mkdir -p ${quorum}/${node}/2F_Q ${stream}/__events_1700000000000
      printf 'VHOST: /\\nQUEUE: mail\\n' >$queue/A/.queue_name; : >$queue/B/.queue_name
      printf '#{name =>\\n  {resource,<<"/">>,\\n  queue,<<"orders">>}}.' >${quorum}/${node}/2F_Q/config
      echo 'log.console = true' >etc/rabbitmq/conf.d/log.conf; echo COOKIE >home/.erlang.cookie
      printf 'a\\0rabbitmq-cluster-id-0123456789012345678901\\0' >${data}/LATEST.LOG
      echo '{[${node}],[${node}]}.' >${data}/cluster_nodes.config
      echo ${node} >home/mnesia/rabbitctl-restored-sum; touch -d @1000 home/mnesia/rabbitctl-restored-sum
      chown -R nobody: .`);
    for (const name of ['pgrep', 'systemctl', 'getent']) program(name, 'exit 1');
  }

  function run(tools: 'gnu' | 'busybox', text: string, words: readonly string[], { uid = 0, input = '' } = {}) {
    const own = text
      .replaceAll('/var/lib/rabbitmq', `${place}/home`)
      .replaceAll('--regid=rabbitmq', '--regid=nogroup')
      .replace(/(?<=[ =~])rabbitmq(?=[ ;}\n])/g, 'nobody');
    const { status, stdout, stderr } = spawnSync('sh', ['-c', own, 'rabbitctl', ...words], {
      cwd: '/',
      encoding: 'utf8',
      uid,
      input,
      env: {
        PATH: `${place}/bin:${tools === 'gnu' ? '/usr/bin:/bin' : `${top}/applets`}`,
        RABBITMQ_MNESIA_BASE: `${place}/home/mnesia`,
        RABBITMQ_CONFIG_FILE: `${place}/etc/rabbitmq/rabbitmq`,
        RABBITMQ_ADVANCED_CONFIG_FILE: `${place}/etc/rabbitmq/advanced.config`,
        RABBITMQ_CONF_ENV_FILE: `${place}/etc/rabbitmq/rabbitmq-env.conf`,
      },
    });
    return { status, stdout, stderr };
  }

  /** Removes the directories of this machine's own programs and settings from a script. */
  const confined = (text: string) =>
    text.replace(/^PATH=\$PATH:\/usr\/sbin.*$/m, '').replaceAll('$prefix/etc/', `${place}/etc/`);
  const ask = (tools: 'gnu' | 'busybox', text: string, ...words: string[]) => {
    const answer = run(tools, confined(text), words);
    // Free space changes, and the two du count the size of a directory differently.
    return { ...answer, stdout: answer.stdout.replace(/^(free|outside|moved \w+ \S+) \d+/gm, '$1 1') };
  };
  const queuesIn = (stdout: string) => parseDataContents(stdout).queues.map(({ name }) => name);
  const queues = ['mail', 'msg_stores/vhosts/V/queues/B/', 'orders', '__events_1700000000000'];

  it.each([
    ['the usual layout', ':', undefined, undefined],
    ['links', `mkdir q s; ln -s "$PWD/q" ${data}/quorum; ln -s ../../../s ${data}/stream`, 'q', 's'],
    ['rabbitmq.conf', 'echo "raft.data_dir = $PWD/q # here" >etc/rabbitmq/rabbitmq.conf', 'q', undefined],
    [
      'advanced.config',
      'echo "[{osiris, [{a, []}, {data_dir, \\"$PWD/s\\"}]}, {ra, [{wal_data_dir, \\"$PWD/not/yet\\"}]}]." >etc/rabbitmq/advanced.config',
      undefined,
      's',
    ],
  ])('read the same with BusyBox as with GNU: %s', (_, layout, quorum, stream) => {
    newMachine(layout, quorum, stream);
    for (const [expected, text, ...words] of [
      [`outside 1 ${place}/home\n`, contents, node],
      ['parts', repair('find-kept-data'), node, 'aside'],
      [quorum || stream ? 'writable' : '', places],
      ['conf.d/log.conf', configuration, node, 'all'],
      ['changed since', stopped, node],
      ['cluster rabbitmq-cluster-id-', script('diagnosis/scripts/identity.sh'), node],
    ] as const) {
      const gnu = ask('gnu', text, ...words);
      expect(gnu).toMatchObject({ status: 0, stdout: expect.stringContaining(expected) });
      expect(ask('busybox', text, ...words)).toEqual(gnu);
      if (text === contents) expect(queuesIn(gnu.stdout)).toEqual(queues);
    }
  });

  it('change the same with BusyBox as with GNU, as the user of the broker', () => {
    const asOwner = (text: string) =>
      `${script('ssh/scripts/become-rabbitmq.sh')}become_rabbitmq sh -c '${text.replaceAll("'", `'\\''`)}' sh "$@"`;
    const change = (tools: 'gnu' | 'busybox') => {
      newMachine();
      shell(`find home -exec touch -d @1700000000 {} +; tar -czf archive --transform s,^home,var/lib/rabbitmq, home
        install -o nobody archive home/rabbitctl-a.tar.gz`);
      const sum = createHash('sha256')
        .update(readFileSync(join(place, 'archive')))
        .digest('hex');
      const [own, aside] = [`${place}/${data}`, `${place}/home/aside`];
      const keep = [repair('keep-replicas'), `${own}/quorum/${node}`, aside];
      for (const [text = '', ...words] of [
        [repair('set-aside'), 'copy', own, aside],
        [`cookie_file=${place}/home/.erlang.cookie${repair('shut-out')}`, own, aside, 'new', 'rabbit@mq2'],
        keep,
        keep,
        [repair('set-aside'), 'move', own, `${aside}2`],
        [
          backup('unpack-data').replace('$new/var/lib/rabbitmq', '$new/var/lib/"rabbitmq"'),
          `${place}/home`,
          'a',
          sum,
          node,
        ],
      ]) {
        const { status, stderr } = run(tools, asOwner(`sync() { :; }\n${text}`), words, { input: '2F_Q\n' });
        expect([status, stderr], text).toEqual([0, '']);
      }
      expect(shell(`cat home/aside/erlang.cookie; grep -rho '^written [0-9]*' home`)).toBe(
        'COOKIE\nwritten 1700000000\n',
      );
      return shell(`find home ! -name '*-restored-*' ! -name '*.gz' -printf '%p %u %y %s\\n' | sort`);
    };
    expect(change('busybox')).toBe(change('gnu'));
  });

  const isLoud = ({ status, stdout }: { status: number | null; stdout: string }) =>
    status !== 0 || /^obstacle /m.test(stdout);

  it.each(['readlink', 'find', 'stat', 'dirname', 'basename', 'grep', 'sed', 'tr', 'sort', 'head', 'ls', 'awk'])(
    'hide no queue, file or change if %s fails',
    (name) => {
      newMachine(`mkdir q; ln -s "$PWD/q" ${data}/quorum`, 'q');
      program(name, 'exit 2');
      // The variables of a broker pass through grep and sed, so the defaults must lead to this data.
      const askAtHome = (text: string, ...words: string[]) =>
        ask('gnu', text.replaceAll('$prefix/var/lib/rabbitmq', `${place}/home`), ...words);
      const found = askAtHome(contents, node);
      expect(isLoud(found) || queuesIn(found.stdout).length === queues.length, found.stdout).toBe(true);
      for (const [expected, text, ...words] of [
        ['moved quorum', places],
        ['log.conf', configuration, node, 'all'],
        ['changed since', stopped, node],
      ] as const) {
        const answer = askAtHome(text, ...words);
        expect(isLoud(answer) || answer.stdout.includes(expected), expected).toBe(true);
      }
    },
  );

  it.each([
    [`${data}/msg_stores/vhosts/V/queues`, contents],
    [`${data}/quorum/${node}`, contents],
    [`${data}/stream`, contents],
    [`${data}/msg_stores`, places],
    ['etc/rabbitmq/conf.d', configuration],
    [data, stopped],
  ])('do not take the unreadable %s for empty', (directory, text) => {
    newMachine();
    const askAsNobody = () =>
      run('busybox', confined(text), [node, 'all'].slice(text === places ? 2 : 0), { uid: 65_534 });
    expect(isLoud(askAsNobody())).toBe(false);
    shell(`chmod 100 ${directory}`);
    expect(isLoud(askAsNobody())).toBe(true);
  });

  it('find a running broker without pgrep', () => {
    newMachine();
    shell(`rm bin/pgrep; cp "$(command -v sh)" beam.smp`);
    const text = `${script('machines/broker/scripts/find-broker.sh')}
      { until [ -e ${place}/end ]; do sleep 0.1; done; } | ${place}/beam.smp -c 'touch ${place}/up; read -r line' -s rabbit boot &
      until [ -e ${place}/up ]; do sleep 0.1; done; runtimes | grep -cx $!; touch ${place}/end; wait`;
    expect(ask('busybox', text).stdout).toBe('1\n');
  });

  it.each([
    ['the same file', 'ln -s home login', ''],
    ['a link to it', 'mkdir login; ln -s ../home/.erlang.cookie login/', ''],
    ['a copy', 'mkdir login; cp home/.erlang.cookie login/', '.erlang.cookie'],
    [
      'the target of its link',
      'mkdir login; mv home/.erlang.cookie login/; ln -s ../login/.erlang.cookie home/',
      '.erlang.cookie',
    ],
  ])('know whether a new cookie reaches a node tool that reads %s', (_, setUp, other) => {
    newMachine();
    shell(setUp);
    program('rabbitmqctl', ':');
    const finder = repair('tool-cookie').replaceAll('/usr/lib/rabbitmq', `${place}/none`);
    const used = ask('busybox', `HOME=${place}/login${finder}`, 'plain', 'rabbitmqctl').stdout.trim();
    expect(used).toBe(`${place}/login/.erlang.cookie`);
    const { status, stdout } = ask('busybox', repair('other-cookie'), node, used);
    expect([status, stdout]).toEqual([0, other && `${place}/home/${other}\n`]);
  });
});
