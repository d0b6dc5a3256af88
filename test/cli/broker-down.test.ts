import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { twoOwnTools } from './own-tool.ts';
import { run } from './world.ts';

describe('a broker that is down', () => {
  const down = {
    stdout: 'Listing users ...\n',
    stderr: "Error: unable to perform an operation on node 'rabbit@mq1'. Please see diagnostics\n",
    code: 69,
  };
  it('fails over to the node tool of another member and hides the first output', async () => {
    const { config } = twoOwnTools(down, { stdout: 'Listing users ...\nuser\ttags\n' });
    const { code, stdout, stderr } = await run(['--config', config, 'list_users']);
    expect({ code, stdout }).toEqual({ code: 0, stdout: 'Listing users ...\nuser\ttags\n' });
    expect(stderr).toMatch(
      /^Asking the node's own rabbitmqctl: .*\nrabbit@mq1 does not answer the node tool: trying rabbit@mq2\n$/,
    );
  });

  it('fails over if the application is stopped, also with output to a file', async () => {
    const stopped = { ...down, code: 64, stderr: "Error: this command requires the 'rabbit' app to be running\n" };
    const { config, two } = twoOwnTools(stopped, { stdout: '{"users":[]}' });
    const file = join(dirname(config), 'definitions.json');
    const { code, stderr } = await run(['--config', config, '-q', 'export_definitions', file]);
    expect({ code, text: readFileSync(file, 'utf8') }).toEqual({ code: 0, text: '{"users":[]}' });
    expect(stderr).toContain('rabbit@mq1 has its application stopped: trying rabbit@mq2\n');
    expect(two.calls()).toHaveLength(1);
  });

  it('does not fail over a write, because the broker may have died during it', async () => {
    const { config, two } = twoOwnTools(down, {});
    const { code, stderr } = await run(['--config', config, 'add_vhost', 'shop']);
    expect(code).toBe(69);
    expect(stderr).toContain("unable to perform an operation on node 'rabbit@mq1'");
    expect(two.calls()).toEqual([]);
  });

  it('fails over a write if the application was stopped and nothing was tried', async () => {
    const stopped = { code: 64, stderr: "Error: this command requires the 'rabbit' app to be running\n" };
    const { config, two } = twoOwnTools(stopped, { stdout: 'Deleting vhost "shop" ...\n' });
    const { code, stdout } = await run(['--config', config, 'delete_vhost', 'shop']);
    expect({ code, stdout }).toEqual({ code: 0, stdout: 'Deleting vhost "shop" ...\n' });
    expect(two.calls().filter((call) => JSON.stringify(call).includes('delete_vhost'))).toHaveLength(1);
  });

  it('reports both errors if the next machine is unreachable', async () => {
    const { config } = twoOwnTools(down, { stderr: 'rabbitctl-cannot: tool-missing\n', code: 69 });
    const { code, stderr } = await run(['--config', config, 'list_users']);
    expect(code).toBe(69);
    expect(stderr).toContain('no node answers over HTTP or through the node tool');
    expect(stderr).toContain("unable to perform an operation on node 'rabbit@mq1'");
    expect(stderr).toContain('Node tool on rabbit@mq2: ');
  });

  it('does not fail over on other errors', async () => {
    const { config, two } = twoOwnTools({ ...down, stderr: 'Error:\nsomething else\n' }, {});
    const { code, stdout, stderr } = await run(['--config', config, 'list_users']);
    expect({ code, stdout }).toEqual({ code: 69, stdout: 'Listing users ...\n' });
    expect(stderr).toContain('something else');
    expect(two.calls()).toEqual([]);
  });

  it('prints the output of the last node if all are down', async () => {
    const { config } = twoOwnTools(down, { ...down, stderr: down.stderr.replace('mq1', 'mq2') });
    const { code, stderr } = await run(['--config', config, 'list_users']);
    expect(code).toBe(69);
    expect(stderr).toContain("unable to perform an operation on node 'rabbit@mq2'");
  });

  it('prints the output of that node for a node-specific command', async () => {
    const { config, two } = twoOwnTools(down, {});
    const { code, stderr } = await run(['--config', config, '-n', 'rabbit@mq1', 'list_users']);
    expect(code).toBe(69);
    expect(stderr).toContain("unable to perform an operation on node 'rabbit@mq1'");
    expect(two.calls()).toEqual([]);
  });
});
