import { describeMatrix } from './matrix.js';

describeMatrix('bullseye');
