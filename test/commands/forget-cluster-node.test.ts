import { beforeEach, expect, it, vi } from 'vitest';
import type { CommandInstance } from '../../src/cli/declaration/command.ts';
import type { NodeToolOptions } from '../../src/cli/declaration/context.ts';
import { invokedTool } from '../../src/cli/process/program.ts';
import { acceptSideEffects } from '../../src/cli/running/loss-gate.ts';
import ForgetClusterNode from '../../src/commands/forget_cluster_node.ts';
import { CheckFailed, Unavailable, UsageError } from '../../src/errors.ts';
import { fakeApi, instanceOf } from './fakes.ts';

vi.mock('../../src/cli/process/program.ts', async (original) => ({
  ...(await original<object>()),
  invokedTool: vi.fn(),
}));
vi.mock('../../src/cluster/discovery.ts', () => ({
  isRunningViaTool: async ({ runs }: { runs: boolean }) => runs,
  sortedMembersViaTool: (node: { members(): Promise<readonly string[]> }) => node.members(),
}));
beforeEach(() => void vi.mocked(invokedTool).mockReset());

const [mq1, mq2, mq3] = ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'] as const;
const all = [mq1, mq2, mq3];
const loss = (name: string) => `loses copy rabbit_classic_queue ${btoa('/')} ${btoa(name)}\n`;

const losing = `${loss('plain')}losses_listed\n`;

interface Given {
  readonly member?: string;
  readonly flags?: object;
  /** Selects mq1 with -n. */
  readonly nodeGiven?: boolean;
  /** The answer on a terminal. Without one, the command runs in a script. */
  readonly agrees?: boolean;
  /** What a node lists as members, if not all. With an empty list, it is down. */
  readonly views?: Readonly<Record<string, readonly string[]>>;
  readonly evaluated?: string;
  readonly code?: number;
  readonly output?: string;
}

async function forget({ member = mq3, views = {}, evaluated = 'losses_listed\n', ...given }: Given) {
  const seen = { reads: 0, asked: [] as unknown[], notes: [] as string[], questions: [] as string[] };
  const nodes = all.map((name) => ({
    name,
    runs: !(given.flags && 'offline' in given.flags),
    members: async () => {
      seen.reads++;
      if (views[name]?.length === 0) throw new Unavailable('it is down');
      return views[name] ?? all;
    },
    tool: async () => ({ code: 0, stdout: evaluated }),
  }));
  const command: CommandInstance = instanceOf(ForgetClusterNode, {
    args: { member },
    flags: { ...given.flags },
    settings: {
      nodeGiven: given.nodeGiven ?? false,
      nodes: all.map((value) => ({ name: { value }, ssh: { host: { value } } })),
    },
    cluster: { name: 'prod', nodes, api: fakeApi({}), named: async () => [] },
    node: nodes[0],
    interactive: given.agrees !== undefined,
    acceptSideEffects: (find: never): Promise<void> =>
      acceptSideEffects(
        { command: ForgetClusterNode, input: { flags: command.context.flags } } as never,
        command.context,
        find,
      ),
    note: (line: string) => seen.notes.push(line),
    confirm: async (question: string) => seen.questions.push(question) > 0 && given.agrees,
    nodeTool: (options?: NodeToolOptions) => ({
      kind: 'passed',
      start: async (sink: (stream: string, chunk: Uint8Array) => void) => {
        sink('stderr', Buffer.from(given.output ?? '{:not_a_cluster_node, …}'));
        seen.asked.push(options?.node?.name ?? mq1);
        return given.code ?? 0;
      },
    }),
  });
  const end = await command.run().then(
    async (result) => (result.kind === 'passed' ? result.start(() => {}) : result.kind),
    (error: unknown) => error,
  );
  return { ...seen, end };
}

it.each([
  ['a node of another cluster', { views: { [mq1]: [mq1, 'rabbit@other'] } }],
  ['the member', { member: mq1 }],
  ['a node that is down', { views: { [mq1]: [] } }],
  ['a node that has lost its data', { views: { [mq1]: [mq1] } }],
])('without -n, does not ask %s', async (_, given) => {
  expect(await forget(given)).toMatchObject({ asked: [mq2], end: 0 });
});

it('names each node that does not answer', async () => {
  const { asked, end } = await forget({ views: { [mq1]: [], [mq2]: [] } });
  expect([asked, end]).toEqual([[], expect.any(Unavailable)]);
  expect(end).toMatchObject({ hint: expect.stringMatching(/mq1: it is down\n.*mq2: it is down/) });
});

it('calls only the node tool through a link', async () => {
  vi.mocked(invokedTool).mockReturnValue('rabbitmqctl');
  const plain = { reads: 0, asked: [mq1], notes: [], questions: [], end: 0 };
  expect(await forget({ evaluated: losing, agrees: false })).toEqual(plain);
});

it('loses a queue only after a yes on a terminal, or with the option', async () => {
  const questions = [expect.stringMatching(/"plain".*only copy is on rabbit@mq3.*Accept these losses\?$/s)];
  const lose = (given: Given) => forget({ evaluated: losing, ...given });
  expect(await lose({ agrees: true })).toMatchObject({ questions, asked: [mq1] });
  expect(await lose({ agrees: false })).toMatchObject({ questions, asked: [], end: expect.any(UsageError) });
  for (const flags of [{}, { yes: true }, { 'dry-run': true }])
    expect(await lose({ flags })).toMatchObject({ asked: [], end: expect.any(CheckFailed) });
  expect(await lose({ flags: { 'allow-message-loss': true } })).toMatchObject({ asked: [mq1], end: 0 });
});

it('leaves the refusal of a running member to the node tool', async () => {
  expect(await forget({ evaluated: `runs true\n${losing}`, code: 69 })).toMatchObject({ asked: [mq1], end: 69 });
});

it('shortens the list in the question, but not in the dry run, and escapes names', async () => {
  const names = [...Array.from({ length: 24 }, (_, index) => `q${index}`), 'a\u001b[2J\nb'];
  const evaluated = `${names.map(loss).join('')}losses_listed\n`;
  expect((await forget({ evaluated, agrees: false })).questions[0]).toContain('and 5 more');
  const { hint: listed = '' } = (await forget({ evaluated, flags: { 'dry-run': true } })).end as CheckFailed;
  expect(listed.match(/^ {2}queue /gm)).toHaveLength(25);
  expect(listed).not.toContain('\u001b');
});

it.each([{ evaluated: 'Error: forbidden' }, { flags: { offline: true } }])(
  'calls the losses unknown with %o',
  async (given) => {
    const { questions } = await forget({ ...given, nodeGiven: true, agrees: false });
    expect(questions).toEqual([expect.stringContaining('it is unknown which lose')]);
  },
);

it.each([
  ['mq3', `mq3 is named ${mq3}: rabbitctl -n ${mq1} forget_cluster_node ${mq3}`],
  ['mq1', `mq1 is named ${mq1}: rabbitctl -n ${mq2} forget_cluster_node ${mq1}`],
  ['rabbit@mq9', `rabbit@mq9 is not a member. The members are ${all.join(', ')}.`],
  [mq1, expect.stringContaining('cannot forget itself')],
])('explains the refusal of %s, and keeps the exit code', async (member, hint) => {
  expect(await forget({ member, nodeGiven: true, code: 70 })).toMatchObject({ notes: [hint], end: 70 });
});

it('does not blame the name if the node tool fails after the removal', async () => {
  const given = { nodeGiven: true, code: 69, output: 'failed to shrink some entities', views: { [mq1]: [mq1, mq2] } };
  expect(await forget(given)).toMatchObject({ notes: [], end: 69 });
});
