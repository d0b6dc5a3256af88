import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { tryRun } from '../lab/child-process.ts';
import { installMissing, labUnavailable } from '../lab/debian-packages.ts';
import { reportToStderr } from '../lab/report.ts';
import { localEnvironment, Operator } from './operator.ts';
import { outputOf } from './states.ts';

// `config` only reads the project. It needs no Docker engine.
test.skipIf(labUnavailable()).each([
  ['--nodes 3', ['mq1', 'mq2', 'mq3']],
  ['--nodes 1 --name a-b --version 3.10 --bind-address ::1', ['a-b1']],
])("Debian's docker-compose accepts generate compose %s", async (options, hosts) => {
  await installMissing(['docker-compose'], reportToStderr);
  const operator = new Operator('');
  onTestFinished(() => operator.leave());
  const project = join(operator.home, 'project');
  outputOf('generate', await operator.run('generate', 'compose', project, ...options.split(' ')));
  const argv = ['docker-compose', '-f', join(project, 'compose.yaml'), 'config'];
  const checked = await tryRun(argv, { env: localEnvironment(operator.home) });
  expect(checked).toMatchObject({ code: 0, stderr: '' });
  expect(Object.keys(parse(checked.stdout).services)).toEqual(hosts);
  const mounted = checked.stdout.split(/[\s:]/).filter((word) => word.startsWith(project));
  expect(mounted.filter((file) => existsSync(file))).toHaveLength(4 * hosts.length);
});
