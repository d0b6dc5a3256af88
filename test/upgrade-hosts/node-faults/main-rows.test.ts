// The cases that CI runs. They share a lab.
import { describeFaults } from './describe-faults.ts';
import { rowNamed } from './rows.ts';

const names = [
  'change-quorum replace/deletion kill third 4.2',
  'change-quorum replace/deletion cut asked 4.2',
  'change-quorum replace kill third 4.2',
];

describeFaults('4.2', names.map(rowNamed));
