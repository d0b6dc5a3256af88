import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { until } from '../../lab/until.ts';
import { type Broker, broker, refuse } from '../broker.ts';
import { nodeTool, type OwnTool } from '../own-tool.ts';
import { type Ran, run, World, type WorldOptions } from '../world.ts';

let node: Broker;
let tool: OwnTool;
beforeEach(async () => {
  node = await broker({
    'GET queues/%2F': [{ name: 'q', vhost: '/', type: 'classic', messages: 1 }],
    'GET users': 401,
  });
  tool = nodeTool(node.url, { stdout: 'what the tool prints\n' });
});
const ask = (words: readonly string[], options?: WorldOptions): Promise<Ran> =>
  run(['--config', tool.config, ...words], options);

describe('a server that fails', () => {
  it('falls back for a read', async () => {
    node = await broker({ 'GET users': 500 });
    tool = nodeTool(node.url, { stdout: 'what the tool prints\n' });
    expect(await ask(['list_users'])).toMatchObject({
      ...{ code: 0, stdout: 'what the tool prints\n' },
      stderr: expect.stringMatching(
        /^Asking the node's own rabbitmqctl: .* failed to answer GET \/api\/users: HTTP 500/,
      ),
    });
  });

  it.each(['table', 'csv', 'json'])(
    'does not fall back once rows are printed as %s, which would repeat them',
    async (formatter) => {
      const world = new World();
      node = await broker({
        // Message counts of streams need a second request.
        'GET queues/%2F': async (response, { query }) => {
          if (query.columns?.includes('consumers')) return refuse(response, 500);
          response.writeHead(200, { 'content-type': 'application/json' });
          response.write('[{"name":"first","vhost":"/","type":"classic","messages":1},');
          await until('the first row', () => world.stdout.includes('first'), { every: 10 });
          response.end('{"name":"log","vhost":"/","type":"stream"}]');
        },
      });
      tool = nodeTool(node.url, { stdout: 'what the tool prints\n' });
      const ran = await world.run(['--config', tool.config, 'list_queues', '-q', '--formatter', formatter]);
      expect(ran.code).toBe(69);
      expect(ran.stdout).toContain('first');
      expect(tool.calls()).toEqual([]);
    },
  );

  it('does not repeat a write', async () => {
    node = await broker({ 'GET whoami': { name: 'guest' }, 'GET vhosts/v': 404, 'PUT vhosts/v': 500 });
    tool = nodeTool(node.url);
    expect((await ask(['add_vhost', 'v'])).code).toBe(69);
    expect(tool.calls()).toEqual([]);
  });

  describe('to export definitions, because the cluster is named Köln', () => {
    const definitions = { vhosts: [{ name: 'Läden' }], queues: [] };
    let file: string;
    beforeEach(async () => {
      node = await broker({ 'GET definitions': 500, 'GET exchanges': [], 'GET cluster-name': { name: 'Köln' } });
      tool = nodeTool(node.url, {
        stdout: `10:00:00.000 [warning] a line of the log\n${JSON.stringify(definitions)}\n`,
      });
      file = join(dirname(tool.config), 'definitions.json');
      writeFileSync(file, JSON.stringify(definitions));
    });
    const named = 'RabbitMQ\'s HTTP API cannot export definitions while the cluster is named "Köln"';

    it('falls back for every command that reads definitions, with one notice', async () => {
      const stderr = `Asking the node's own rabbitmqctl: ${named}\n`;
      const exported = await ask(['export_definitions', '-']);
      expect({ ...exported, stdout: JSON.parse(exported.stdout) }).toEqual({ code: 0, stdout: definitions, stderr });
      expect(await ask(['diff-definitions', file])).toEqual({ code: 0, stdout: '', stderr });
      expect(await ask(['import_definitions', file, '--dry-run', '--json'])).toMatchObject({
        code: 0,
        stderr: `${stderr}--dry-run: nothing was changed.\n`,
      });
      const words = ['--node', 'rabbit@mq1', '--quiet', 'export_definitions', '--format', 'json', '-'];
      expect(tool.calls()).toEqual(Array(3).fill({ tool: 'rabbitmqctl', words, stdin: '' }));
    });

    it('--api-only: reports the name as the cause and suggests a fix', async () => {
      const ran = await ask(['--api-only', 'diff-definitions', file]);
      expect(ran).toMatchObject({ code: 69, stdout: '' });
      expect(ran.stderr).toContain(named);
      expect(ran.stderr).toMatch(/Remove --api-only.*rabbitctl .*set_cluster_name/);
      expect(tool.calls()).toEqual([]);
    });

    it('reports both reasons if the node tool also fails', async () => {
      tool = nodeTool(node.url, { stderr: 'no such luck\n', code: 70 });
      const ran = await ask(['export_definitions', '-']);
      expect(ran).toMatchObject({ code: 69, stdout: '' });
      expect(ran.stderr).toMatch(/HTTP: .*Köln(.|\n)*Node tool on rabbit@mq1: .* code 70\n.*no such luck/);
    });
  });
});
