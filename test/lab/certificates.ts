import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from './child-process.ts';
import type { LabRecord } from './lab-record.ts';
import { labPlaces } from './places.ts';

const elliptic = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-days', '30'];

/** Creates a CA for the lab, and a certificate for each host's name and address. */
export async function makeCertificates(lab: LabRecord): Promise<void> {
  const { directory } = labPlaces(lab.prefix);
  await makeAuthority(directory, `rabbitctl lab ${lab.prefix}`);
  for (const { name, address } of lab.hosts)
    await makeCertificate(directory, name, `DNS:${name}, DNS:localhost, IP:${address}`);
}

/** Writes ca.pem and ca.key to the directory. */
export async function makeAuthority(directory: string, name: string): Promise<void> {
  const files = ['-keyout', join(directory, 'ca.key'), '-out', join(directory, 'ca.pem')];
  await run(['openssl', 'req', '-x509', ...elliptic, '-subj', `/CN=${name}`, ...files]);
}

/** Writes NAME.pem and NAME.key, signed by the directory's CA. Example of `alternatives`: `DNS:mq1, IP:10.0.0.1`. */
export async function makeCertificate(directory: string, name: string, alternatives: string): Promise<void> {
  const file = (ending: string) => join(directory, `${name}.${ending}`);
  const [caFile, caKey] = ['ca.pem', 'ca.key'].map((each) => join(directory, each)) as [string, string];
  const request = ['-subj', `/CN=${name}`, '-keyout', file('key'), '-out', file('csr')];
  await run(['openssl', 'req', '-new', ...elliptic.slice(0, 5), ...request]);
  writeFileSync(file('ext'), `subjectAltName = ${alternatives}\n`);
  const sign = ['-CA', caFile, '-CAkey', caKey, '-CAcreateserial', '-days', '30', '-extfile', file('ext')];
  await run(['openssl', 'x509', '-req', '-in', file('csr'), ...sign, '-out', file('pem')]);
  for (const ending of ['csr', 'ext']) rmSync(file(ending));
}
