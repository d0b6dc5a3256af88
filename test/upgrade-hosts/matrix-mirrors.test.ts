import { describeMatrix } from './matrix.ts';

// The other states do not depend on mirrors, so the files of 4.0.5 and 4.3.6 cover them.
for (const suite of ['bullseye', 'bookworm']) describeMatrix(suite, ['await-mirrors', 'await-catchup']);
