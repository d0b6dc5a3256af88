import { hideInLog } from '../../text/hide-secrets.ts';
import { latestAttempts, reasonInLog } from './boot-failures.ts';
import { crashReasons, logExcerpt } from './crash-reasons.ts';
import { withoutClientEntries } from './log-entries.ts';

export interface FailedBoot {
  /** In plain words if the failure is a known one, otherwise in the broker's. Undefined if the log shows none. */
  readonly reason: string | undefined;
  /** The errors of that boot, or else the end of the log. */
  readonly excerpt: string;
}

/** Explains the latest failed boot in the output of `readLogTail`. */
export function explainFailedBoot(tail: string): FailedBoot {
  const log = withoutClientEntries(tail);
  const own = textOfFailure(log);
  const reasons = crashReasons(own);
  const boot = reasons.findLast(({ kind }) => kind === 'boot');
  // Every boot logs that it waits for its tables, also one that fails for another reason.
  const known = reasonInLog(boot === undefined ? log : log.replace(/\[info\].*Waiting for (Mnesia|Khepri).*/g, ''));
  const ended = endedBySystemd(log);
  // The errors of a boot that was ended are only about that end.
  const lines = ended === undefined && reasons.length > 0 ? logExcerpt(own, 6) : systemdLines(log);
  return {
    reason: ended ?? known ?? (boot ?? reasons.find(({ kind }) => kind === 'crash'))?.text,
    excerpt: [...(ended === undefined && reasons.length === 0 ? lastLines(log) : []), ...lines].join('\n'),
  };
}

/** Leaves out the crashes of the broker that ran before: a start can fail before it logs anything. */
function textOfFailure(log: string): string {
  const isFailure = (text: string) => {
    const isBooting = /Logging: (?!.*Server startup complete)/s.test(text);
    return crashReasons(text).some(({ kind }) => kind === 'boot' || isBooting);
  };
  // The journal comes first and has no times, so only its last start counts.
  const timed = latestAttempts(log).map((text) => /^\d{4}-.*/ms.exec(text)?.[0] ?? '');
  const [journal = ''] = (lastStart(log) ?? log).split(/^\d{4}-/m);
  return [...timed, journal].find(isFailure) ?? '';
}

const lastLines = (log: string): readonly string[] => hideInLog(log, []).trim().split('\n').slice(-8);

function endedBySystemd(log: string): string | undefined {
  const text = systemdLines(log).join('\n');
  if (text.includes("result 'oom-kill'")) return 'the kernel killed it for lack of memory';
  if (!/start operation timed out/i.test(text)) return undefined;
  return 'systemd ended its boot at the limit TimeoutStartSec; generate systemd-override raises that limit, and a start by rabbitctl lifts it, except with --start-command';
}

/** Returns the text from the last start on that systemd has seen end. */
const lastStart = (log: string): string | undefined =>
  log.split(/^Starting .*\.\.\.$/m).findLast((part) => /^(Started|Failed to start) /m.test(part));

const systemdLines = (log: string): readonly string[] => lastStart(log)?.match(/^\S+\.service: (?!Consumed).*/gm) ?? [];
