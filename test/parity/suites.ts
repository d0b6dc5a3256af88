import { findLab, type Lab } from '../lab/lab.js';
import { reportToStderr } from '../lab/report.js';
import { startLab } from '../lab/shared-labs.js';
import { takeLab } from '../lab/take-lab.js';
import { lacksHosts, sharedLabs } from '../lab/with-lab.js';
import { recorded } from './recorded.js';

export interface Suite {
  readonly name: string;
  /** RabbitMQ's. Undefined where this machine has no such hosts; `reason` says why. */
  readonly version: string | undefined;
  readonly reason: string;
  /** Rows that need more hosts than these are left to `npm run test:parity`: new ones would have to boot for a few rows. */
  readonly shared: number;
  /** Hosts that are up already, or at least as many new ones; undefined where Debian's mirror has no such suite. */
  readonly open: (hosts: number) => Promise<OpenLab | undefined>;
}

export interface OpenLab {
  readonly lab: Lab;
  /** Started for these rows, and thrown away after them. */
  readonly isOwn: boolean;
  readonly end: () => Promise<void>;
}

/** The first has all rows, the others those whose tool prints something else there than on the ones before. */
const usual = ['trixie', 'bookworm', 'bullseye', 'forky'];

/**
 * The suites to compare: all or the first, or those in RABBITCTL_PARITY_SUITES (`bullseye,forky`; `bookworm:b` is the lab of that
 * prefix which is up already, left as it is). Where the shared hosts are too few for the rows, more are started.
 */
export function paritySuites(allVersions: boolean): readonly Suite[] {
  const chosen = process.env.RABBITCTL_PARITY_SUITES;
  const defaults = allVersions ? usual : usual.slice(0, 1);
  return (chosen ? chosen.split(',') : defaults).map((text) => {
    const [name = '', byHand] = text.split(':');
    const prefixes = byHand === undefined ? sharedLabs(name) : [byHand];
    const lab = findLab(prefixes[0] ?? '');
    const known = recorded(name).version;
    const shared = chosen ? 3 : (lab?.hosts.length ?? 0);
    const own = ownHosts(name);
    if (lab === undefined)
      return { name, reason: lacksHosts, version: canStart() && known ? known : undefined, shared, open: own };
    const open: Suite['open'] = async (hosts) => {
      if (lab.hosts.length < hosts && canStart()) return own(hosts);
      const taken = await takeLab(prefixes);
      return { lab: taken.lab, isOwn: false, end: taken.release };
    };
    return { name, reason: lacksHosts, version: known || lab.version, shared, open };
  });
}

/** If the user specified the labs, start no others. */
const canStart = (): boolean => process.env.RABBITCTL_LABS === undefined && sharedLabs(usual[0] ?? '').length > 0;

const ownHosts = (suite: string) => async (hosts: number) => {
  const started = await startLab({ suite, hosts, prefix: suite.slice(0, 3) }, (line) => reportToStderr(`  ${line}`));
  return started && { ...started, isOwn: true };
};
