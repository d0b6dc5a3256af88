// What the parity rows cannot show of the commands of 4.4: rabbitctl's own options, and a login with a salted hash.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { isAtLeast } from '../../../src/versions/capabilities.ts';
import { newestSuite } from '../../lab/repacked.ts';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { takeLease } from '../../parity/sole-connection.ts';
import { Operator } from '../operator.ts';
import { outputOf } from '../states.ts';

withOwnLab({ suite: newestSuite, hosts: 1, prefix: 'nc' }, 'the commands of the newest release', (lab) => {
  const since44 = test.runIf(isAtLeast(newestSuite, '4.4.0'));
  function newOperator() {
    const operator = new Operator(lab(), { hosts: lab().hosts });
    onTestFinished(() => operator.leave());
    return operator;
  }

  since44('the node accepts a PBKDF2 hash, and diff-definitions finds its password', async () => {
    const operator = newOperator();
    const type = async (...argv: string[]) => outputOf(argv[0] ?? '', await operator.run(...argv));
    const fileWith = (name: string, fields: object) => {
      const file = join(operator.home, `${name}.json`);
      writeFileSync(file, JSON.stringify({ users: [{ name: 'alice', tags: [], ...fields }] }));
      return file;
    };
    const hash = await type('-q', 'hash_password', 'sésame', '--hashing-algorithm', 'pbkdf2_sha256');
    const algorithm = 'rabbit_password_hashing_pbkdf2_sha256';
    const hashed = fileWith('hashed', { password_hash: hash.trim(), hashing_algorithm: algorithm });
    await type('import_definitions', hashed);
    expect(await type('authenticate_user', 'alice', 'sésame')).toContain('Success');
    const compare = async (password: string) =>
      (await operator.run('diff-definitions', hashed, fileWith('plain', { password }))).stdout;
    expect(await compare('sésame')).not.toContain('alice');
    expect(await compare('sesame')).toContain('user alice: different password\n');
  });

  since44('sole_connection_force_delete --if-exists accepts a lease that is gone', async () => {
    const operator = newOperator();
    await lab().hosts[0]?.ctl('eval', takeLease);
    const codeOf = async (...options: string[]) =>
      (await operator.run('sole_connection_force_delete', 'billing', ...options)).code;
    expect([await codeOf(), await codeOf(), await codeOf('--if-exists')]).toEqual([0, 64, 0]);
  });
});
