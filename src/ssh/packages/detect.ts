import { CheckFailed } from '../../errors.js';
import type { Host } from '../host.js';

/** Detects the package manager that installed RabbitMQ. Throws CheckFailed if none did, and the errors of Host.run. */
export async function detectPackageManager(host: Host): Promise<'apt' | 'dnf'> {
  const { stdout } = await host.run(['sh', '-c', detectScript], { deadline: 60_000 });
  const found = stdout.trim();
  if (found === 'apt' || found === 'dnf') return found;
  throw new CheckFailed(
    `rabbitmq-server is not installed with apt or dnf on ${host.name}${found && ` (it is ${found})`}`,
    {
      hint: 'For a tarball, a container or another installation, use --packages command with your own commands.',
    },
  );
}

// A removed package may have left its configuration files.
const detectScript = `
case $(dpkg-query -W -f '\${db:Status-Status}' rabbitmq-server 2>/dev/null) in
'' | not-installed | config-files) ;;
*) echo apt; exit ;;
esac
rpm -q rabbitmq-server >/dev/null 2>&1 || exit 0
command -v dnf >/dev/null 2>&1 && echo dnf || echo 'an RPM, but dnf is missing'
`;
