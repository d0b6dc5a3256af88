import { describeMatrix } from './matrix.js';

describeMatrix('bookworm');
