import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { compareVersions } from '../../src/versions/capabilities.ts';
import {
  logins,
  passwordHash,
  type RecordedAnswer,
  recordedVersions,
  recordingFile,
  recordingOf,
  table,
} from '../api/recordings.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { givenSuites } from '../lab/repacked.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';

for (const suite of ['bullseye', 'bookworm', '3.12', '3.13', 'trixie', '4.1', '4.2', 'forky', ...givenSuites]) {
  withOwnLab({ suite, hosts: 1, prefix: 'rec' }, 'the recorded HTTP answers', (lab) => {
    test('are what the broker sends', async () => {
      const { version, hosts } = lab();
      const host = hosts[0] as LabHost;
      await prepare(host);
      const answers: Record<string, RecordedAnswer> = {};
      for (const [request, body] of table) answers[request.replace(/\?.*/, '')] = await ask(host, request, body);
      if (process.env.RABBITCTL_ANSWERS_RECORD === '1') {
        const lines = Object.entries(answers).map(
          ([key, answer]) => ` ${JSON.stringify(key)}: ${JSON.stringify(answer)}`,
        );
        return writeFileSync(recordingFile(version), `{\n${lines.join(',\n')}\n}\n`);
      }
      const before = recordedVersions.findLast((known) => compareVersions(known, version) <= 0) ?? '';
      const advice = `${version} answers unlike the recording of ${before}. To record it, set RABBITCTL_ANSWERS_RECORD=1`;
      expect(answers, advice).toEqual(recordingOf(before));
    });
  });
}

async function prepare(host: LabHost): Promise<void> {
  const put = async (path: string, body: object) =>
    expect((await ask(host, `guest PUT ${path}`, body)).status, path).toBeLessThan(300);
  for (const vhost of ['open', 'closed']) {
    await put(`vhosts/${vhost}`, {});
    await put(`queues/${vhost}/orders`, { durable: true });
  }
  for (const user of [...logins, 'app']) {
    await put(`users/${user}`, { password_hash: passwordHash, tags: user === 'app' ? '' : user });
    await put(`permissions/open/${user}`, { configure: '.*', write: '.*', read: '.*' });
  }
}

async function ask({ address, node }: LabHost, request: string, sent?: object): Promise<RecordedAnswer> {
  const [login, method = '', path] = request.split(' ');
  const authorization = `Basic ${btoa(`${login}:${login === 'guest' ? 'guest' : 'secret'}`)}`;
  const response = await fetch(`http://${address}:15672/api/${path}`, {
    method,
    headers: { authorization, 'content-type': 'application/json', connection: 'close' },
    body: sent ? JSON.stringify(sent) : null,
  });
  const text = (await response.text()).replaceAll(node, 'rabbit@mq1');
  return { status: response.status, body: text === '' ? null : shortened(path, JSON.parse(text)) };
}

type Named = readonly { readonly name: string }[];

/** Leaves out what differs from lab to lab. */
function shortened(path: string | undefined, body: unknown): unknown {
  if (path === 'definitions') return { users: (body as { users: Named }).users.filter(({ name }) => name === 'app') };
  return path === 'vhosts' ? (body as Named).map(({ name }) => ({ name })) : body;
}
