import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { describeNeedrestart, needrestartIn } from '../../../src/checks/machine/needrestart.ts';
import { script } from '../../../src/ssh/script.ts';

const unit = 'rabbitmq-server.service';
const hookWith = (options: string) => `DPkg::Post-Invoke {"/usr/lib/needrestart/apt-pinvoke ${options} || true"; };\n`;
const [debian, ubuntu] = [hookWith(''), hookWith('-m u')];
const advisedLine = (service: string) => /\$nrconf.*/.exec(describeNeedrestart(service).advice ?? '')?.[0] ?? '';

function verdict(hook: string, settings: string, service = unit): string | undefined {
  const etc = mkdtempSync(join(tmpdir(), 'needrestart-'));
  onTestFinished(() => rmSync(etc, { recursive: true }));
  for (const folder of ['apt/apt.conf.d', 'needrestart']) mkdirSync(join(etc, folder), { recursive: true });
  writeFileSync(join(etc, 'apt/apt.conf.d/99needrestart'), hook);
  writeFileSync(join(etc, 'needrestart/needrestart.conf'), `$nrconf{override_rc} = { qr(^dbus) => 0 };\n${settings}\n`);
  const program = `${script('checks/machine/scripts/needrestart.sh')}print_needrestart "$@"`;
  return needrestartIn(execFileSync('sh', ['-c', program, 'test', service, etc], { encoding: 'utf8' }));
}

test.runIf(process.platform === 'linux').each([
  [debian, '', undefined],
  [debian, `$nrconf{restart} = 'a';`, unit],
  [ubuntu, '', unit],
  [ubuntu, `#$nrconf{restart} = 'l';`, unit],
  [ubuntu, `$nrconf{restart} = 'l';`, undefined],
  [ubuntu, advisedLine(unit), undefined],
  [ubuntu, '$nrconf{blacklist_rc} = [qr(^rabbit)];', undefined],
  [ubuntu, '$nrconf{defno} = 1;', undefined],
  [ubuntu, 'die;', 'unknown'],
  [`// ${ubuntu}`, '', undefined],
])('the hook %j with the settings %j restarts %s', (hook, settings, expected) => {
  expect(verdict(hook, settings)).toBe(expected);
});

test.runIf(process.platform === 'linux')('the advice fits a unit of any name', () => {
  const own = 'mq.main@one.service';
  expect([verdict(ubuntu, '', own), verdict(ubuntu, advisedLine(own), own)]).toEqual([own, undefined]);
});
