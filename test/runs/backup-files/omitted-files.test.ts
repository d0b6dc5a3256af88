import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { omittedFilesOf } from '../../../src/runs/backup-files/omitted-files.ts';
import { seeded } from '../../helpers/properties.ts';

const forms = [
  'ssl_options.keyfile = PATH',
  'management.ssl.cacertfile=PATH # ours',
  "ssl_options.certfile = 'PATH'\r",
  'auth_oauth2.signing_keys.id-1 = PATH',
  'load_definitions = PATH',
  '[{rabbit, [{ssl_options, [{keyfile,\n  "PATH"}, {verify, verify_peer}]}]}].',
  '{dhfile, <<"PATH">>}',
  'SERVER_ADDITIONAL_ERL_ARGS="-proto_dist inet_tls -ssl_dist_optfile PATH"',
];

it('finds a file in every format, unless the backup has it or the line is a comment', async () => {
  const paths = fc.stringMatching(/^(\/\w[\w.@+-]{0,8}){1,4}$/);
  const property = fc.property(fc.constantFrom(...forms), paths, fc.constantFrom('#', ' %% '), (form, path, mark) => {
    const text = form.replace('PATH', path);
    expect(omittedFilesOf(text, { files: [], leftOut: [] })).toEqual({ needed: [path], others: [] });
    expect(omittedFilesOf(text, { files: [{ path, sha256: '' }], leftOut: [] }).needed).toEqual([]);
    expect(omittedFilesOf(text.replace(/^/gm, mark), { files: [], leftOut: [path] })).toEqual({
      needed: [],
      others: [path],
    });
  });
  await fc.assert(property, seeded(300));
});

it.each([
  ['plugin.anything = /etc/a.pem', ['/etc/a.pem', '/etc/a'], ['/etc/a.pem']],
  ['{pem_file, "/etc/my key.pem"}', ['/etc/my key.pem'], ['/etc/my key.pem']],
  ['trust_store.directory = /etc/trusted', ['/etc/trusted/a.pem'], ['/etc/trusted/a.pem']],
  ['default_vhost = /', ['/etc/a.pem'], []],
  ['', ['/etc/rabbitmq-env.conf'], ['/etc/rabbitmq-env.conf']],
  ['ssl_options.keyfile = /etc/$(HOST).key\nlog.file = /var/log/a.log', [], []],
  ['definitions.local.path = /etc/saved/', [], []],
])('%j without %j needs %j', (text, leftOut, needed) => {
  expect(omittedFilesOf(text, { files: [{ path: '/etc/saved/a.json', sha256: '' }], leftOut }).needed).toEqual(needed);
});
