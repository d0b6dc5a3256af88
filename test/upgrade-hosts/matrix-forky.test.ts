import { describeMatrix } from './matrix.js';

describeMatrix('forky');
