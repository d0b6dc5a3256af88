import { expect, test, vi } from 'vitest';
import { trustedCas } from '../../src/api/trusted-cas.ts';

const pem = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----';
vi.mock('node:tls', () => ({ getCACertificates: () => [pem] }));

test('the CAs that the runtime trusts by default stay trusted', async () => {
  expect(await trustedCas({})).toContain(pem);
});
