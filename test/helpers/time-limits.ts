// The machine may be busy, so these limits only end a test that hangs. No test sets an upper limit on an elapsed time,
// except those of upgrades under traffic, which take a long gap between confirms for an outage. Where a test needs a
// `--timeout` to expire for one node, the other nodes must still answer within it.

export const timeLimits = { testTimeout: 300_000, hookTimeout: 300_000, expect: { poll: { timeout: 60_000 } } };

/** A deadline in ms that no test lives to see. Code that wrongly waits for it hangs, and so fails its test. */
export const outlastsTest = 3_600_000;
