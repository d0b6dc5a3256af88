import { describeMatrix } from './matrix.ts';

describeMatrix('trixie');
