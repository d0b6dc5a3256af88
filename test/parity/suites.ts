import { labUnavailable } from '../lab/debian-packages.ts';
import { findLab, type Lab } from '../lab/lab.ts';
import { chosenSuites, prefixOf } from '../lab/needed-labs.ts';
import { givenSuites, isRepacked, repackUnavailable } from '../lab/repacked.ts';
import { reportToStderr } from '../lab/report.ts';
import { startLab } from '../lab/shared-labs.ts';
import { takeLab } from '../lab/take-lab.ts';
import { lacksHosts, sharedLabs } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { recorded } from './recorded.ts';

export interface Suite {
  readonly name: string;
  /** The RabbitMQ version. Undefined if this machine has no such hosts; `reason` says why. */
  readonly version: string | undefined;
  readonly reason: string;
  /**
   * The number of shared hosts. Rows that need more are left to `npm run test:parity`, to avoid booting hosts for a few
   * rows.
   */
  readonly shared: number;
  /** Takes running hosts or starts new ones. Returns undefined if Debian's mirror lacks the suite. */
  readonly open: (hosts: number) => Promise<OpenLab | undefined>;
}

export interface OpenLab {
  readonly lab: Lab;
  /** The lab was started for these rows and is removed after them. */
  readonly isOwn: boolean;
  readonly end: () => Promise<void>;
}

/** The first suite runs all rows. The others run the rows whose recorded output differs from earlier suites. */
const usual = ['trixie', 'bookworm', 'bullseye', 'forky'];
/** Only the sweep compares these. */
const repacked = ['3.12', '3.13', '4.1', '4.2', ...givenSuites];

/**
 * The suites to compare: all, only the first, or those in RABBITCTL_PARITY_SUITES (`bullseye,forky`). `bookworm:b` uses
 * the running lab with prefix b and leaves it up. Starts more hosts if the rows need more than the shared ones.
 */
export function paritySuites(allVersions: boolean): readonly Suite[] {
  const chosen = chosenSuites();
  const defaults = allVersions ? [...usual, ...(runsTier('all') ? repacked : [])] : usual.slice(0, 1);
  return (chosen ?? defaults).map((text) => {
    const [name = '', byHand] = text.split(':');
    const prefixes = byHand === undefined ? sharedLabs(name) : [byHand];
    const lab = findLab(prefixes[0] ?? '');
    const known = versionOf(name);
    const shared = chosen ? 3 : (lab?.hosts.length ?? 0);
    const own = ownHosts(name);
    if (lab === undefined)
      return {
        name,
        reason: lacksHosts(name),
        version: canStart() && known && !repackUnavailable(name) ? known : undefined,
        shared,
        open: own,
      };
    const open: Suite['open'] = async (hosts) => {
      if (lab.hosts.length < hosts && canStart()) return own(hosts);
      const taken = await takeLab(prefixes);
      return { lab: taken.lab, isOwn: false, end: taken.release };
    };
    const version = process.env.RABBITCTL_PARITY_RECORD === '1' ? lab.version : known || lab.version;
    return { name, reason: lacksHosts(name), version, shared, open };
  });
}

/** The RabbitMQ version that a suite is expected to have; empty if it is unknown. */
export const versionOf = (suite: string): string => (givenSuites.includes(suite) ? suite : recorded(suite).version);

/** If the user specified the labs, start no others. */
const canStart = (): boolean => process.env.RABBITCTL_LABS === undefined && labUnavailable() === undefined;

const ownPrefix = (suite: string): string => (isRepacked(suite) ? prefixOf('p', suite) : suite.slice(0, 3));

const ownHosts = (suite: string) => async (hosts: number) => {
  const started = await startLab({ suite, hosts, prefix: ownPrefix(suite) }, (line) => reportToStderr(`  ${line}`));
  return started && { ...started, isOwn: true };
};
