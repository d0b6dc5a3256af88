import { describeMatrix } from './matrix.js';

describeMatrix('trixie');
