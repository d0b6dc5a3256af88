import { upLab } from './lab.ts';

// For lab-hosts.test.ts: starts one host, prints `up`, and waits to be killed.
await upLab({ suite: 'bookworm', hosts: 1, prefix: process.argv[2] ?? 'mq', report: () => {} });
process.stdout.write('up\n');
setInterval(() => {}, 60_000);
