import { expect, test } from 'vitest';
import { withLab } from '../lab/with-lab.ts';
import { Operator } from './operator.ts';

withLab('bullseye', 'the node tool of 3.8 behind sudo', (lab) => {
  test('lists a virtual host whose name is not Latin-1', async ({ onTestFinished }) => {
    const hosts = lab().hosts.slice(0, 1);
    const operator = new Operator(lab(), { hosts });
    const withoutHttp = new Operator(lab(), { hosts, api: { url: 'http://{host}:1' } });
    onTestFinished(async () => {
      await operator.run('delete_vhost', '日本', '--yes');
      operator.leave();
      withoutHttp.leave();
    });
    expect(await operator.run('add_vhost', '日本')).toMatchObject({ code: 0 });
    expect(await withoutHttp.run('list_exchanges', 'name', '--all-vhosts')).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('日本\tamq.direct\n'),
    });
  });
});
