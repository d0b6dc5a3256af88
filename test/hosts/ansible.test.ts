import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { installMissing } from '../lab/debian-packages.ts';
import { reportToStderr } from '../lab/report.ts';
import { withLab } from '../lab/with-lab.ts';
import { documentedBlock } from './documented-block.ts';
import { Operator } from './operator.ts';
import { outputOf } from './states.ts';

withLab('trixie', 'the playbook of docs/from-rabbitmqctl.md', (lab) => {
  test('the playbook sets up a node through the links, and a second run changes nothing', async ({
    onTestFinished,
  }) => {
    await installMissing(['ansible'], reportToStderr);
    const host = lab().host(`${lab().prefix}1`);
    const operator = new Operator(lab(), { hosts: [host] });
    onTestFinished(async () => {
      operator.leave();
      await host.tool('rabbitmq-plugins', ['disable', 'rabbitmq_shovel']);
      await lab().reset();
    });
    writeFileSync(join(operator.home, 'rabbitmq.yml'), documentedBlock('from-rabbitmqctl.md', 'hosts: localhost'));
    const commands = documentedBlock('from-rabbitmqctl.md', 'ansible-playbook')
      .replace('rabbitctl', '"$@"')
      .replace('rabbit@mq1', host.node);
    // Ansible refuses the non-blocking pipes of Node.js.
    const line = `cd; export APP_PASSWORD='s3cret $x'; (${commands}) </dev/null >log 2>&1; code=$?; cat log; exit $code`;
    const play = async () => outputOf('the playbook', await operator.shell(line, 600));

    expect(await play()).toMatch(/ok=5 +changed=5 /);
    const answer = async (...argv: readonly string[]) => outputOf(argv.join(' '), await operator.run(...argv));
    expect(await answer('list_user_permissions', 'app')).toContain('shop\t^app\t.*\t.*');
    expect(await answer('authenticate_user', 'app', 's3cret $x')).toContain('Success');
    expect(await answer('list_policies', '-p', 'shop')).toContain('{"max-length":10000}');
    expect(await answer('list_vhost_limits', '-p', 'shop')).toContain('100');
    expect(await answer('-n', host.node, 'plugins', 'list', '-E', '-m')).toMatch(/_management\n.*_shovel\n/s);
    expect(await play()).toMatch(/ok=5 +changed=0 /);
  });
});
