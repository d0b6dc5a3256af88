import { expect, it } from 'vitest';
import { isUnknown, nagiosLine } from '../../src/health/report-text.ts';
import { findingLines, healthOf, usualLimits } from '../checks/clusters.ts';

const queues = ['/', 'shop'].map((vhost) => ({
  name: 'long',
  vhost,
  type: 'classic',
  state: 'running',
  messages: 5000,
}));

/** The report of a user with the tag monitoring and permissions in `open`. */
function reportOf(open: readonly string[], options: object = {}, user: object = {}) {
  const answers = {
    'GET whoami': { name: 'eye', tags: ['monitoring'], ...user },
    'GET vhosts': [{ name: '/' }, { name: 'shop' }],
    'GET exchanges': open.map((vhost) => ({ vhost })),
    'GET queues': queues.filter(({ vhost }) => open.includes(vhost)),
  };
  return healthOf([{ answers }], options);
}

it('warns of a hidden virtual host, which is unknown for Nagios', async () => {
  const report = await reportOf(['/'], { skip: ['queue-length'] });
  expect(report).toMatchObject({ level: 'warning', findings: [{ check: 'access', objects: [{ name: 'shop' }] }] });
  expect(nagiosLine(report, usualLimits)).toMatch(
    /^RABBITMQ UNKNOWN - .*set_permissions -p shop --username ADMINISTRATOR eye '\^\$' '\^\$' '\^\$'/,
  );
  expect(isUnknown({ ...report, level: 'critical' })).toBe(false);
});

it('advises no set_permissions for a user of another backend', async () => {
  const { findings } = await reportOf(['/'], {}, { is_internal_user: false });
  expect(findings[0]?.advice).toMatch(/^In the backend.*rabbitmq\.read:shop/);
});

it.each([{ vhosts: ['/'], skip: ['queue-length'] }, { skip: ['access', 'queue-length'] }])(
  'is ok with %j',
  async (options) => {
    expect(findingLines(await reportOf(['/'], options))).toEqual([]);
  },
);

it('checks only the queues of --vhosts, and warns if one of them is hidden or missing', async () => {
  expect((await reportOf(['/', 'shop'], { vhosts: ['shop'] })).findings).toMatchObject([
    { check: 'queue-length', objects: [{ vhost: 'shop' }] },
  ]);
  expect((await reportOf(['/'], { vhosts: ['shop', 'shpo'] })).findings).toMatchObject([
    { check: 'access', objects: [{ name: 'shop' }] },
    { check: 'access', objects: [{ name: 'shpo' }] },
  ]);
});

it('does not pass a check of the whole cluster because --vhosts leaves out the hidden virtual host', async () => {
  const { notChecked } = await reportOf(['/'], { vhosts: ['/'] });
  expect(notChecked.filter(({ reason }) => reason.includes('shop'))).toMatchObject([{ check: 'deprecated-features' }]);
});
