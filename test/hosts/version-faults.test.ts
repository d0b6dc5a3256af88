import { expect, test } from 'vitest';
import { withLab } from '../lab/with-lab.js';
import { Operator } from './operator.js';

withLab('4.1', 'a node tool whose JSON joins lists of strings', (lab) => {
  test('--output json keeps the lists', async ({ onTestFinished }) => {
    const operator = new Operator(lab(), { hosts: lab().hosts.slice(0, 1) });
    onTestFinished(() => operator.leave());
    const json = async (...words: string[]) => {
      // Nothing listens at this URL, so the node tool answers.
      const { code, stdout, stderr } = await operator.run(...words, '-o', 'json', '--url', 'http://127.0.0.1:1');
      expect([code, stderr]).toEqual([0, expect.not.stringContaining('omits')]);
      return JSON.parse(stdout);
    };
    const logFile = expect.stringMatching(/^\/.*\.log$/);
    expect(await json('status')).toMatchObject({
      active_plugins: expect.arrayContaining(['rabbitmq_management', 'rabbitmq_web_dispatch']),
      log_files: expect.arrayContaining([logFile]),
    });
    expect((await json('cluster_status')).running_nodes).toEqual([lab().hosts[0]?.node]);
    expect(await json('log_location')).toEqual([logFile]);
    expect(await json('log_location', '--all')).toContainEqual(logFile);
    expect((await json('resolve_hostname', 'localhost')).addresses).toContain('127.0.0.1');
  });
});
