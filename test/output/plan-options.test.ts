import { expect, it } from 'vitest';
import { answerOf } from '../../src/output/catalogue.ts';
import { convert } from '../../src/output/shapes/shape.ts';
import { runOptionsOf } from '../../src/runs/options/operation-flags.ts';

function printed(id: string, options: object) {
  const { shape } = answerOf({ id, hasData: true, takesOutput: true }, { args: { action: 'plan' }, flags: {} });
  const plan = convert(shape, JSON.parse(JSON.stringify({ options })), { columns: [], omit: expect.fail });
  return (plan as { options: object }).options;
}

it('a plan prints only the options of its operation', () => {
  const options = runOptionsOf('remove-node', { accept: false, 'keep-connections': true }, ['mq2']);
  expect(printed('remove-node', options)).toEqual({
    kind: 'remove-node',
    nodes: ['mq2'],
    keep_connections: true,
    commands: null,
    overrides: [],
    timeouts: {},
  });
});

it('a plan prints the options that combine several flags', () => {
  const flags = { accept: false, via: 'auto', 'hook-after': ['/lb'], 'delivery-limit': '50' };
  expect(printed('rolling-upgrade', runOptionsOf('upgrade-via', flags))).toMatchObject({
    via: ['auto'],
    migrate_queues: false,
    hook_after: { argv: ['/lb'], where: 'local' },
    conversion: { delivery_limit: '50' },
    parallel_stage: 5,
  });
});
