import { asUnknown, type CliError, NotPermitted, type ReportGap, TimedOut, Unavailable } from '../errors.ts';
import { commandToType } from '../text/advice.ts';

interface Gap {
  readonly subject: string;
  readonly reason: string;
}

/** Collects what a screen cannot show, and why. One part that fails must not take the others with it. */
export class Gaps {
  readonly all: Gap[] = [];
  /** What the server does not have. What is hidden or unreachable is reported instead, and fails the command. */
  readonly unreported: Gap[] = [];

  private readonly report: ReportGap;

  constructor(report: ReportGap) {
    this.report = report;
  }

  add(subject: string, reason: string): undefined {
    this.all.push({ subject, reason });
    this.unreported.push({ subject, reason });
  }

  /** For a part that was asked for and that rabbitctl cannot tell. It fails the command. */
  fail(subject: string, reason: string): void {
    this.all.push({ subject, reason });
    this.report(new Unavailable(`cannot show ${subject}: ${reason}`));
  }

  /** Resolves to undefined if the request fails. Throws only Interrupted. */
  read<T>(subject: string, request: () => Promise<T>): Promise<T | undefined> {
    return request().catch((error: CliError) => {
      asUnknown(error);
      const isLate = error instanceof TimedOut || ('why' in error && error.why === 'timeout');
      const reason = isLate ? late : error.message;
      const Kind = error instanceof NotPermitted ? NotPermitted : Unavailable;
      if (!isLate && !(error instanceof Kind)) return this.add(subject, reason);
      this.all.push({ subject, reason });
      const hint = isLate ? `To find the node: ${commandToType('health')}` : error.hint;
      this.report(new Kind(`cannot show ${subject}: ${reason}`, { hint, cause: error }));
      return undefined;
    });
  }
}

/** The node that was asked may only be waiting for a peer, so its address would mislead. */
const late = 'no answer within --timeout; a node may be frozen or busy';

/** One line for each reason: `rates, consumers: the management statistics are off`. */
export const gapLines = (gaps: Gaps['all']): readonly string[] =>
  [...new Set(gaps.map(({ reason }) => reason))].map(
    (reason) => `${gaps.flatMap((gap) => (gap.reason === reason ? gap.subject : [])).join(', ')}: ${reason}`,
  );
