import { afterAll, beforeAll, expect, test } from 'vitest';
import { chosenSuites } from '../lab/needed-labs.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { reads, wholeCluster, writes } from './tagged-commands.ts';
import { TaggedHost } from './tagged-host.ts';
import { wrongAnswers } from './wrong-answers.ts';

// Each user gets the result, or an error that names the required tag. One test per version lists all wrong answers.
// `npm run test:parity` tests the other versions, as it does for most rows of the parity table.
const suites = chosenSuites() ?? (runsTier('all') ? ['trixie', 'bookworm', 'bullseye', 'forky'] : ['trixie']);
for (const suite of suites) {
  withLab(suite, 'every command over HTTP as a user with each tag', (lab) => {
    let host: TaggedHost;
    beforeAll(async () => {
      host = await TaggedHost.prepare(lab());
    });
    afterAll(() => host?.leave());

    test('the commands of the node tools, and those for queues and messages', async () => {
      expect([...(await wrongAnswers(host, reads)), ...(await wrongAnswers(host, writes))]).toEqual([]);
    });

    // These operations send the same requests in every version.
    test.runIf(suite === 'trixie' && runsTier('all'))('operations of a whole cluster', async () => {
      expect(await wrongAnswers(host, wholeCluster)).toEqual([]);
    });
  });
}
