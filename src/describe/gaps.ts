import { asUnknown, TimedOut } from '../errors.js';

/** Collects what a screen cannot show, and why. One part that fails must not take the others with it. */
export class Gaps {
  readonly all: { readonly subject: string; readonly reason: string }[] = [];

  add(subject: string, reason: string): undefined {
    this.all.push({ subject, reason });
  }

  /** Resolves to undefined if the request fails. Throws only Interrupted. */
  read<T>(subject: string, request: () => Promise<T>): Promise<T | undefined> {
    return request().catch((error: Error) => {
      const isLate = error instanceof TimedOut || ('why' in error && error.why === 'timeout');
      return asUnknown(error) ?? this.add(subject, isLate ? late : error.message);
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
