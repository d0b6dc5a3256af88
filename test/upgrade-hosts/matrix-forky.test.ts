import { describeMatrix } from './matrix.ts';

describeMatrix('forky');
