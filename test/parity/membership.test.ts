import { describeRows } from './describe-rows.ts';
import { memberOfQueueRows } from './rows/members-of-queues.ts';
import { membershipRows, unreachableRows } from './rows/membership.ts';
import { thrownAwayRows } from './rows/thrown-away.ts';

// The rows change cluster membership, so the three hosts are reset before and after.
describeRows(
  'membership',
  {
    reads: unreachableRows,
    writes: [...membershipRows, ...memberOfQueueRows, ...thrownAwayRows],
  },
  {
    batched: true,
    slow: true,
    prepare: async (lab, { isOwn }) => {
      if (isOwn) return async () => {};
      await lab.reset();
      return () => lab.reset();
    },
  },
);
