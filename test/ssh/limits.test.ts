import { expect, it } from 'vitest';
import { Interrupted, TimedOut, Unavailable } from '../../src/errors.ts';
import { CommandLimits, StartWatchdog } from '../../src/ssh/limits.ts';
import { outlastsTest } from '../helpers/time-limits.ts';

const never = () => new Promise<never>(() => {});
const shortLimits = { note: 20, end: 60 };

function waiting(options: ConstructorParameters<typeof CommandLimits>[0] = {}) {
  const limits = new CommandLimits(options, 'rabbitmqctl status on ops@mq1:2222');
  const lines: string[] = [];
  return { limits, lines, late: new StartWatchdog(limits, 'ops@mq1:2222', (line) => lines.push(line)) };
}

it('warns about a command that does not start after the login, then aborts it', async () => {
  const { limits, lines, late } = waiting();
  late.start(shortLimits);
  const failure: unknown = await limits.race(never()).catch((error: unknown) => error);
  expect(lines).toEqual([
    expect.stringMatching(
      /^ops@mq1:2222: logged in, but the command has not started after 0\.02 seconds\.\n.*~\/\.bashrc.*/,
    ),
  ]);
  expect(lines[0]).toMatch(/Try: ssh ops@mq1 -p 2222 true$/);
  expect(failure).toBeInstanceOf(Unavailable);
  expect(failure).toMatchObject({
    message: 'rabbitmqctl status on ops@mq1:2222 did not start within 0.06 seconds of the login',
    hint: expect.stringContaining('~/.bashrc'),
    // On a slow connection the command may have just started.
    reached: true,
  });
});

it('does not limit a command that has started', async () => {
  const { limits, lines, late } = waiting();
  late.start(shortLimits);
  late.stop();
  late.start(shortLimits);
  await expect(limits.race(new Promise((resolve) => setTimeout(resolve, 120, 'done')))).resolves.toBe('done');
  expect(lines).toEqual([]);
});

it('a timeout mentions the late start only between the login and the start', async () => {
  const { limits, late } = waiting({ deadline: 20 });
  late.start();
  const failure: unknown = await limits.race(never()).catch((error: unknown) => error);
  late.stop();
  expect(failure).toBeInstanceOf(TimedOut);
  expect(failure).toMatchObject({ hint: expect.stringContaining('~/.bashrc') });
  const begun = waiting({ deadline: 20 });
  begun.late.start();
  begun.late.stop();
  await expect(begun.limits.race(never())).rejects.toMatchObject({ name: 'TimedOut', hint: undefined });
  await expect(waiting({ deadline: 20 }).limits.race(never())).rejects.toMatchObject({ hint: undefined });
});

it('Ctrl-C mentions the late start only after a delay', async () => {
  const press = async (since: number) => {
    const controller = new AbortController();
    const { limits, late } = waiting({ signal: controller.signal });
    late.start();
    limits.waitsFor = { hint: 'It hung.', since };
    controller.abort();
    const failure: unknown = await limits.race(never()).catch((error: unknown) => error);
    late.stop();
    expect(failure).toBeInstanceOf(Interrupted);
    return (failure as Interrupted).hint;
  };
  expect(await press(Date.now() + outlastsTest)).toBeUndefined();
  expect(await press(Date.now() - 3000)).toBe('It hung.');
});
