import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { answerBelow, openToAll } from './management-port.ts';
import { Operator } from './operator.ts';
import { expectRefusal } from './refusals.ts';
import { ensureAlone } from './states.ts';
import { lastHosts } from './two-hosts.ts';

withLab('trixie', 'a management API with a path prefix', (lab: () => Lab) => {
  let host: LabHost;
  const operators: Operator[] = [];
  const operator = (url: string): Operator => {
    const made = new Operator(lab(), { hosts: [host], api: { url } });
    operators.push(made);
    return made;
  };

  beforeAll(async () => {
    [host] = lastHosts(lab());
    await ensureAlone(host);
    await answerBelow(host, '/mq/prod');
  });
  afterAll(async () => {
    await answerBelow(host, undefined);
    await openToAll(host);
    for (const one of operators) one.leave();
  });

  test.each(['/mq/prod', '/mq/prod/'])('reads and writes if the URL ends in %s', async (prefix) => {
    const ours = operator(`http://{host}:15672${prefix}`);
    const set = await ours.run('--api-only', 'set_policy', '-p', '/', 'below', '^below/', '{"max-length":7}');
    expect(set, set.stderr).toMatchObject({ code: 0 });
    const list = await ours.run('--api-only', 'list_policies', '-p', '/', '--json');
    expect(JSON.parse(list.stdout)).toMatchObject([{ name: 'below', pattern: '^below/' }]);
    // For a command about one node, rabbitctl first asks the API which node answers.
    expect(await ours.run('--api-only', '-n', host.node, 'check_virtual_hosts')).toMatchObject({ code: 0 });
    expect(await ours.run('--api-only', 'clear_policy', '-p', '/', 'below')).toMatchObject({ code: 0 });
  });

  test('hints at the path prefix if the URL lacks it', async () => {
    await expectRefusal(operator('http://{host}:15672'), ['--api-only', 'list_vhosts'], 69, 'path prefix');
  });
});
