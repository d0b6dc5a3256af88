import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { disabledFlags } from '../../src/checks/facts/boot-failures.ts';
import { damagedDataIn } from '../../src/diagnosis/damaged-data.ts';
import { diagnose as diagnoseWithCommands } from '../../src/diagnosis/diagnose.ts';
import type { DataFacts, NodeFacts } from '../../src/diagnosis/facts.ts';

const [mq1, mq2, mq3] = ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'] as const;

/** The facts of a real incident, recorded by test/hosts/advice/incidents.ts. */
const recorded = (name: string): readonly NodeFacts[] =>
  JSON.parse(readFileSync(join(import.meta.dirname, `../fixtures/incidents/${name}.json`), 'utf8'));

function diagnose(name: string, facts: readonly NodeFacts[]) {
  const incident = diagnoseWithCommands(name, facts);
  return incident && { ...incident, advice: incident.advice };
}

const summary = (facts: readonly NodeFacts[]) =>
  facts
    .map(({ name }) => diagnose(name, facts))
    .map((one) => (one ? `${one.cause}: ${one.remedy ?? 'a person'}` : 'sound'));

const change = (facts: readonly NodeFacts[], name: string, to: (node: NodeFacts) => NodeFacts) =>
  facts.map((node) => (node.name === name ? to(node) : node));

const withData = (data: Partial<DataFacts>) => (node: NodeFacts) =>
  ({ ...node, machine: { ...node.machine, data: { ...node.machine?.data, ...data } } }) as NodeFacts;

const withoutSsh = ({ machine: _, runtime: __, ...node }: NodeFacts): NodeFacts => ({ ...node, unseen: 'no SSH' });

const expected: Readonly<Record<string, readonly string[]>> = {
  '3.13.7-cut-off': ['cut-off: a person', 'sound', 'sound'],
  '3.13.7-partitioned': ['partitioned: restart', 'sound', 'sound'],
  '3.13.7-even-partition': ['partitioned: a person', 'partitioned: a person', 'stopped: start'],
  '3.13.7-paused-without-peers': ['paused: a person', 'stopped: start-cluster', 'stopped: start-cluster'],
  '3.13.7-paused': ['paused: a person', 'sound', 'sound'],
  '3.13.7-waiting': ['waiting: start-cluster', 'stopped: start-cluster', 'stopped: start-cluster'],
  '3.13.7-forgotten': ['forgotten: rejoin', 'sound', 'sound'],
  '3.13.7-empty': ['empty: rejoin', 'sound', 'sound'],
  '3.13.7-renamed': ['sound', 'sound', 'renamed: a person'],
  '4.2.5-cut-off': ['cut-off: a person', 'sound', 'sound'],
  '4.2.5-waiting': ['waiting: start-cluster', 'stopped: start-cluster', 'stopped: start-cluster'],
  '4.2.5-forgotten': ['forgotten: rejoin', 'sound', 'sound'],
  '4.2.5-empty': ['empty: rejoin', 'sound', 'sound'],
  '4.2.5-renamed': ['sound', 'sound', 'renamed: a person'],
};

describe.each(Object.keys(expected))('%s', (name) => {
  it('names the incident of each node', () => {
    expect(summary(recorded(name))).toEqual(expected[name]);
  });

  it('neither moves data nor advises a forced start without SSH', () => {
    const facts = recorded(name).map(withoutSsh);
    for (const incident of facts.flatMap((node) => diagnose(node.name, facts) ?? [])) {
      expect(incident.remedy).not.toBe('rejoin');
      expect(incident.advice).not.toMatch(/rabbitctl .*(start_app|force_|reset)/);
    }
  });
});

it('says what it cannot tell about a paused node without SSH', () => {
  expect(diagnose(mq1, recorded('3.13.7-paused').map(withoutSsh))).toMatchObject({
    cause: 'unknown',
    evidence: [expect.stringMatching(/no SSH.*cannot tell whether .* has paused itself/)],
  });
});

it('finds the pause in the log if the node tool does not answer', () => {
  const facts = change(recorded('3.13.7-paused'), mq1, ({ runtime: _, ...node }) => node);
  expect(diagnose(mq1, facts)?.cause).toBe('paused');
});

it('does not restart a partitioned node while the network is broken again', () => {
  const cut = (node: NodeFacts) => ({ ...node, runtime: { ...node.runtime, connected: [] } }) as NodeFacts;
  expect(summary(change(recorded('3.13.7-partitioned'), mq1, cut))[0]).toBe('cut-off: a person');
});

it.each([
  ['belongs to another cluster, as after the others were rebuilt', ['rabbitmq-cluster-id-other']],
  ['has no readable id', []],
])('keeps the data of a node that the others do not list if it %s', (_, clusterIds) => {
  expect(summary(change(recorded('3.13.7-forgotten'), mq1, withData({ clusterIds })))[0]).toBe('unclear: a person');
});

it('lets a stopped Khepri node start that may have left with a reset, and does not call a reset one forgotten', () => {
  const facts = recorded('4.2.5-forgotten');
  const stopped = diagnose(
    mq1,
    change(facts, mq1, ({ runtime: _, ...node }) => node),
  );
  expect([stopped?.cause, stopped?.forbidsStart]).toEqual(['forgotten', undefined]);
  const runtime = { application: 'stopped', paused: false, view: { members: [mq1], running: [mq1] } } as const;
  expect(
    diagnose(
      mq1,
      change(facts, mq1, (node) => ({ ...node, runtime })),
    )?.cause,
  ).toBe('starting');
});

it('does not call a node empty that has the data of the cluster, and has removed the others', () => {
  const facts = recorded('3.13.7-empty');
  const clusterIds = facts[1]?.machine?.data?.clusterIds ?? [];
  expect(summary(change(facts, mq1, withData({ clusterIds })))[0]).toBe('unclear: a person');
});

it('does not judge a broker by a data directory that it does not use', () => {
  const elsewhere = (node: NodeFacts) => ({ ...node, runtime: { ...node.runtime, directory: '/srv/mq' } }) as NodeFacts;
  expect(summary(change(recorded('3.13.7-empty'), mq1, elsewhere))[0]).toBe('unclear: a person');
});

it('does not start a cluster whose awaited node cannot be examined', () => {
  const incident = diagnose(mq1, change(recorded('3.13.7-waiting'), mq3, withoutSsh));
  expect(incident).toMatchObject({ cause: 'waiting', advice: expect.stringContaining(`doctor ${mq3}`) });
  expect(incident?.remedy).toBeUndefined();
});

/** The facts of a cluster whose first node is stopped. */
const withStopped = (more: object) =>
  change(
    recorded('3.13.7-paused'),
    mq1,
    ({ name, machine }) =>
      ({
        name,
        machine: {
          ...machine,
          service: 'inactive',
          hasProcess: false,
          data: { ...machine?.data, ranWith: [mq1, mq2, mq3] },
          ...more,
        },
      }) as NodeFacts,
  );

it.each([
  [{}, 'stopped: start'],
  [{ data: undefined }, 'stopped: a person'],
  [{ cookie: 'other' }, 'cookie: a person'],
  [{ bootFailure: 'the disk is full' }, 'boot-failure: a person'],
])('diagnoses a stopped node with %o', (more, result) => {
  expect(summary(withStopped(more))[0]).toBe(result);
});

it('does not simply start a node that was stopped on the losing side of a partition', () => {
  const stop = ({ name, machine }: NodeFacts) =>
    ({ name, machine: { ...machine, service: 'inactive', hasProcess: false } }) as NodeFacts;
  const facts = change(recorded('3.13.7-partitioned'), mq1, stop);
  expect(summary(facts)[0]).toBe('partitioned: restart');
  expect(summary(change(facts, mq1, withData({ ranWith: [mq1, mq2] })))[0]).toBe('stopped: start');
});

it.each([
  [['mq1'], 'unknown'],
  [['mq1', 'mq1.example.com'], 'unknown'],
  [['mq1', 'mq1.example.org'], 'renamed'],
  [['other'], 'renamed'],
])('compares a long node name with the host names %j', (hostNames, cause) => {
  const machine = { ...recorded('3.13.7-renamed')[2]?.machine, hostNames, others: [], service: 'unknown' };
  const node = { name: 'rabbit@mq1.example.com', machine: { ...machine, unit: 'rabbitmq-server.service' } };
  expect(diagnose(node.name, [node as NodeFacts])?.cause).toBe(cause);
});

const viewOf = (name: string, running: readonly string[], members: readonly string[]): NodeFacts => ({
  name,
  view: { members, running, partitions: members.filter((other) => !running.includes(other)) },
});

it('has no side to restart if one node sees both others', () => {
  const all = [mq1, mq2, mq3];
  const facts = [viewOf(mq1, [mq1, mq2], all), viewOf(mq2, all, all), viewOf(mq3, [mq2, mq3], all)];
  expect(summary(facts)).toEqual(['unclear: a person', 'sound', 'unclear: a person']);
});

it('prints no restart if there are three sides', () => {
  const facts = [mq1, mq2, mq3].map((name) => viewOf(name, [name], [mq1, mq2, mq3]));
  expect(diagnose(mq2, facts)).toMatchObject({
    problem: `is partitioned from ${mq1} and ${mq3}, and no side has a majority`,
    advice: expect.not.stringContaining('stop-node'),
  });
});

it('stops every node of a smaller side before it starts one', () => {
  const [larger, smaller] = [
    [mq1, mq2, mq3],
    ['rabbit@mq4', 'rabbit@mq5'],
  ];
  const facts = [larger, smaller].flatMap((side) => side.map((name) => viewOf(name, side, [...larger, ...smaller])));
  expect(summary(facts).slice(2, 4)).toEqual(['sound', 'partitioned: a person']);
  expect(diagnose('rabbit@mq4', facts)?.advice).toMatch(
    /stop-node .*mq4\n.*stop-node .*mq5\n.*start-node .*mq4\n.*start-node .*mq5$/,
  );
});

describe('damaged Raft data', () => {
  const log = readFileSync(join(import.meta.dirname, '../fixtures/crashes/damaged-wal.txt'), 'utf8');

  it.each([
    ['quorum_queues', 'wal_checksum_validation_failure', 'quorum'],
    ['coordination', 'wal_checksum_validation_failure', 'coordination'],
    ['quorum_queues', '{unknown_wal_file_format,<<0,0,0,0>>,0}', 'quorum'],
    ['quorum_queues', 'enospc', undefined],
    ['quorum_queues', 'eacces', undefined],
    ['another_system', 'wal_checksum_validation_failure', undefined],
  ])('in %s with %s is %s', (system, reason, found) => {
    expect(
      damagedDataIn(log.replaceAll('quorum_queues', system).replaceAll('wal_checksum_validation_failure', reason)),
    ).toBe(found);
  });

  it('is not assumed after a boot that was stopped, because the data may have been replaced', () => {
    const stopped = 'BOOT FAILED\nException during startup:\nexit:terminating'.replace(
      /^/gm,
      '2027-01-02 02:57:15.152226+00:00 [error] <0.156.0> ',
    );
    expect(damagedDataIn(log + stopped)).toBeUndefined();
  });
});

it.each(['3.13.7-waiting', '4.2.5-waiting', '3.13.7-paused', '3.13.7-cut-off', '4.2.5-cut-off'])(
  '%s: leads to a cluster of one only if the other machines are lost',
  (name) => {
    const wayOut = `repair-node --gone ${mq2},${mq3} ${mq1}`;
    expect(diagnose(mq1, recorded(name))?.advice).not.toContain(wayOut);
    const facts = recorded(name).map((node) => (node.name === mq1 ? node : { name: node.name, unseen: 'no route' }));
    expect(diagnose(mq1, facts)?.advice).toContain(wayOut);
    expect(diagnose(mq1, facts)?.remedy).toBeUndefined();
  },
);

describe.each(['3.13.7', '4.2.5'])('a lost majority on %s', (version) => {
  const hasGivenUp = (cookie: string) => (node: NodeFacts) =>
    ({ ...node, machine: { ...node.machine, givenUp: [mq1], cookie } }) as NodeFacts;

  it('names the way out for the machines that a booting survivor waits for', () => {
    const facts = recorded(`${version}-waiting`).map((node) => (node.name === mq1 ? node : withoutSsh(node)));
    expect(diagnose(mq2, facts)).toMatchObject({
      cause: 'unreached',
      advice: expect.stringContaining(`--gone ${mq2},${mq3} ${mq1}`),
    });
  });

  it('ignores the note about a node that is a member again', () => {
    const facts = change(change(recorded(`${version}-cut-off`), mq2, hasGivenUp('new')), mq1, ({ name }) => ({ name }));
    expect(diagnose(mq1, facts)?.cause).toBe('unknown');
  });

  it('does not take an equal cookie for a join while the survivor is stopped', () => {
    const facts = recorded(`${version}-forgotten`).filter(({ name }) => name !== mq3);
    const { machine } = facts.find(({ name }) => name === mq1) ?? {};
    const stopped = { name: mq2, machine: { ...machine, givenUp: [mq1], data: { ...machine?.data, members: [] } } };
    expect(
      diagnose(
        mq1,
        change(facts, mq2, () => stopped as NodeFacts),
      )?.cause,
    ).toBe('given-up');
  });

  it('forbids the start of a node that was given up, and does not advise copying the cookie', () => {
    const facts = change(recorded(`${version}-forgotten`), mq2, hasGivenUp('new'));
    expect(diagnose(mq1, facts)).toMatchObject({ cause: 'given-up', forbidsStart: true, remedy: 'rejoin' });
    expect(diagnose(mq1, change(facts, mq1, withoutSsh))).not.toHaveProperty('remedy');
    expect(diagnose(mq1, change(facts, mq1, withData({ clusterIds: ['other'] })))?.cause).not.toBe('given-up');
  });
});

describe('a node that was upgraded while a required feature flag was off', () => {
  const adviceAfter = (packageChange?: string) => {
    const machine = { service: 'failed', bootFailure: disabledFlags, packageChange };
    const facts = change(
      recorded('3.13.7-even-partition'),
      mq3,
      (node) => ({ ...node, machine: { ...node.machine, ...machine } }) as NodeFacts,
    );
    return diagnose(mq3, facts)?.advice;
  };

  it('gets the old packages, a start, the flags and the upgrade, in this order', () => {
    const history =
      'Upgrade: libc6:amd64 (2.36-8, 2.36-9), erlang-base:amd64 (1:26.2.5-1, 1:27.3-1), rabbitmq-server:amd64 (3.13.7-1, 4.2.5-1)';
    expect(adviceAfter(history)).toMatch(
      /held-packages erlang-base=1:26.2.5-1 rabbitmq-server=3.13.7-1\n.*start-node rabbit@mq3\n.*enable_feature_flag all\n.*rolling-upgrade --to 4.2.5$/,
    );
  });

  it('is not told to install a package again after the downgrade', () => {
    const advice = adviceAfter('Downgrade: rabbitmq-server:amd64 (4.2.5-1, 3.13.7-1)');
    expect(advice).toMatch(/downgraded to 3.13.7-1.\n.*start-node.*\n.*\n.*--to 4.2.5$/);
  });

  it('gets the same steps without a history of apt', () => {
    expect(adviceAfter()).toMatch(/that the node ran before.*start-node.*enable_feature_flag all.*--to VERSION$/s);
  });
});
