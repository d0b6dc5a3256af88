import { describeRows } from './describe-rows.js';
import { memberOfQueueRows } from './rows/members-of-queues.js';
import { membershipRows, unreachableRows } from './rows/membership.js';
import { thrownAwayRows } from './rows/thrown-away.js';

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
