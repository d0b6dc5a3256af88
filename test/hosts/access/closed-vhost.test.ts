import { afterAll, beforeAll, expect, test } from 'vitest';
import { hasFeature } from '../../../src/versions/capabilities.ts';
import type { Finished } from '../../lab/child-process.ts';
import { withLab } from '../../lab/with-lab.ts';
import { type Tag, tags } from '../tagged-users.ts';
import { type ClosedVhost, prepareClosedVhost } from './closed-vhost.ts';
import { readingLines } from './reading-lines.ts';

// Every reading command, as a user with each tag who has no permissions in the virtual host `sealed`. Each object there
// has that word in its name, so the names in an answer show whether it is whole.
for (const suite of ['forky', 'trixie', '3.13', 'bookworm']) {
  withLab(suite, 'a virtual host that is closed to the user', (lab) => {
    let host: ClosedVhost;
    beforeAll(async () => {
      host = await prepareClosedVhost(lab());
    });
    afterAll(() => host?.leave());

    test('each reading command gives the true answer, or names the missing permission and its grant', async () => {
      const wrong: string[] = [];
      for (const line of readingLines(lab().version)) {
        const truth = await host.asOwner(line);
        if (truth.code === 64 && !/requires RabbitMQ|version/.test(truth.stderr))
          wrong.push(`${line.join(' ')} is not a valid line: ${truth.stderr}`);
        const ask = async (tag: Tag) => {
          const fault = faultOf(line, await host.as(tag, line), truth);
          if (fault !== undefined) wrong.push(`${line.join(' ')}, as ${tag}: ${fault}`);
        };
        await Promise.all(tags.map(ask));
      }
      expect(wrong).toEqual([]);
    }, 600_000);

    test('the advised command opens the virtual host', async () => {
      const list = ['list_queues', '-p', 'sealed', 'name'];
      const { code, stderr } = await host.as('monitoring', list);
      expect(code).toBe(77);
      const [, advice = ''] = /^ {2}rabbitctl (set_permissions .*)$/m.exec(stderr) ?? [];
      const words = advice.replace('--username ADMINISTRATOR ', '').replaceAll("'", '').split(' ');
      expect(await host.asOwner(words)).toMatchObject({ code: 0 });
      expect(await host.as('monitoring', list)).toMatchObject({
        code: 0,
        stdout: expect.stringContaining('sealed-queue'),
      });
    });

    test('a virtual host that does not exist is not called closed', async () => {
      const list = ['list_policies', '-p', 'absent'];
      expect(await host.as('monitoring', list)).toMatchObject({ code: 65 });
      expect(await host.as('management', list)).toMatchObject(
        hasFeature(lab().version, 'closed_vhost_looks_missing')
          ? { code: 77, stderr: expect.stringContaining('or it does not exist') }
          : { code: 65 },
      );
    });
  });
}

function faultOf([name]: readonly string[], answer: Finished, truth: Finished): string | undefined {
  const { code, stdout, stderr } = answer;
  const said = `${stdout}${stderr}`;
  if (code === 77) return /set_permissions|set_user_tags/.test(stderr) ? undefined : `77 without a grant: ${stderr}`;
  // These reports have their own exit codes, and state each gap in their answer.
  if (
    reports.includes(name ?? '') &&
    /(no access to|no permissions in) .*sealed|needs the tag|is not allowed to/.test(said)
  )
    return undefined;
  const missing = namesIn(truth.stdout).filter((object) => !stdout.includes(object));
  if (code === truth.code && missing.length === 0) return undefined;
  return `exit code ${code} for ${truth.code}, without [${missing}]: ${said.slice(0, 600)}`;
}

const reports = ['health', 'doctor', 'watch'];

const namesIn = (output: string): readonly string[] => [...new Set(output.match(/sealed(-[a-z]+)?/g))];
