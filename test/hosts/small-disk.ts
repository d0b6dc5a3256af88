import type { LabHost } from '../lab/lab-host.ts';
import { outputOf } from './states.ts';

/**
 * Moves the broker's data to a 200 MB file system and fills all but 20 MB, which is below RabbitMQ's limit. Returns a
 * function that removes the file system and leaves the broker stopped, with its original data.
 */
export async function onSmallDisk(host: LabHost): Promise<() => Promise<void>> {
  const sh = async (line: string) => outputOf(line, await host.run(['sh', '-ec', line]));
  await host.stopBroker();
  await sh(`cd ${data}; mkdir /root/mnesia; cp -a . /root/mnesia; mount -t tmpfs -o size=200m tmpfs ${data}
cp -a /root/mnesia/. ${data}; chown rabbitmq:rabbitmq ${data}`);
  await host.startBroker();
  await sh(
    `free=$(df -Pk ${data} | awk 'NR==2 { print int($4 / 1024) - 20 }'); dd if=/dev/zero of=${data}/fill bs=1M count=$free status=none`,
  );
  return async () => {
    await host.stopBroker();
    await sh(`umount ${data}; rm -rf /root/mnesia`);
  };
}

const data = '/var/lib/rabbitmq/mnesia';
