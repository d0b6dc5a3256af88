import { expect, expectTypeOf, it } from 'vitest';
import { planAnswer } from '../../src/output/answers/operations.ts';
import { asReport, type Report, type Undeclared } from '../../src/output/report.ts';
import { convert } from '../../src/output/shapes/shape.ts';
import { planJson } from '../../src/runs/progress/plan-json.ts';
import { type Plan, withoutPackages } from '../../src/runs/records/plan.ts';

it('the compiler names each field that a shape lacks, or has with another type', () => {
  type Data = { blocked: string; alreadyDone: number; nodes: { name: string; secret?: string }[] };
  expectTypeOf<Undeclared<Data, typeof planAnswer>>().toEqualTypeOf<'.blocked' | '.nodes[].secret'>();
  // @ts-expect-error The shape has no `baseline`.
  const report: Report<typeof planAnswer> = asReport({ version: 1, baseline: [] });
  expect(report).toHaveProperty('version');
});

it('a plan shows the fields of its shape, and no internal one', () => {
  const node = { ...withoutPackages('rabbit@a', 'to-do'), movedData: { directory: '/d', flagsFile: '/f' } };
  const plan = {
    cluster: 'c',
    options: { kind: 'restart' },
    nodes: [node],
    members: [],
    membersUnknown: true,
    task: '',
  };
  const own: Report<typeof planAnswer> = asReport({ restored: { majority: ['rabbit@a'] } });
  const term = JSON.parse(JSON.stringify(planJson(plan as unknown as Plan, [], own)));
  expect(convert(planAnswer.shape, term, { columns: [], omit: (path) => expect.fail(path) })).toMatchObject({
    members_unknown: true,
    nodes: [{ moved_data: { directory: '/d', flags_file: '/f' } }],
    restored: { majority: ['rabbit@a'], forced: null },
  });
});
