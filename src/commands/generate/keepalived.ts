import { BaseCommand, type Needs } from '../../cli/base-command.ts';
import { keepalivedFlags } from '../../cli/flags/generate.ts';
import type { Values } from '../../cli/flags/input.ts';
import { UsageError } from '../../errors.ts';
import { type Result, rawText } from '../../format/result.ts';

export default class GenerateKeepalived extends BaseCommand<typeof GenerateKeepalived> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Prints a keepalived configuration that moves one address between two HAProxy machines';
  static override needs: Needs = {
    via: 'cluster',
    lines: ['to use the result: two machines in one subnet, with keepalived, HAProxy and systemd'],
  };
  static override takesRetry = true;
  static override onlyReads = true;
  static override guide = 'docs/generate.md';
  static override flags = keepalivedFlags;
  static override examples = [
    'rabbitctl generate keepalived --address 10.0.0.100/24 --interface eth0 --local 10.0.0.11 --peer 10.0.0.12 > lb1.conf',
    'rabbitctl generate keepalived --address 10.0.0.100/24 --interface eth0 --local 10.0.0.12 --peer 10.0.0.11 > lb2.conf',
  ];

  override withoutSettings(): boolean {
    return true;
  }

  override validate(): void {
    const { address, local, peer } = this.flags;
    const missing = (['address', 'interface', 'local', 'peer'] as const).filter((name) => !this.flags[name]);
    if (missing.length > 0)
      throw new UsageError(`missing options: ${missing.map((name) => `--${name}`).join(', ')}`, {
        hint: '--address is the shared address, --local that of the machine for this file, and --peer that of the other.',
      });
    if (new Set([address?.split('/')[0], local, peer]).size < 3)
      throw new UsageError('--address, --local and --peer must be three different addresses', {
        hint: '--address must be unused: keepalived adds it to one machine at a time.',
      });
  }

  async run(): Promise<Result> {
    return rawText(keepalived(this.flags));
  }
}

/**
 * The two machines are equals, so their files differ only in the two own addresses. keepalived 2.3 disables a script
 * whose path leads through a link, such as /bin.
 */
const keepalived = (flags: Values<typeof keepalivedFlags>): string =>
  `# Created by rabbitctl generate keepalived for ${flags.local}; the other machine is ${flags.peer}

global_defs {
    vrrp_version 3
    vrrp_check_unicast_src
    enable_script_security
    script_user root
}

vrrp_script balancer_runs {
    # SELinux forbids this call. There, make it from a script in /usr/libexec/keepalived.
    script "/usr/bin/systemctl is-active --quiet ${flags.service}"
    interval 2
    timeout 5
    fall 2
    rise 2
}

vrrp_instance rabbitmq_${flags['router-id']} {
    # Each move of the address cuts all connections, so a machine that returns does not take it back.
    state BACKUP
    nopreempt
    priority 100
    interface ${flags.interface}
    virtual_router_id ${flags['router-id']}
    advert_int 1
    garp_master_refresh 60
    unicast_src_ip ${flags.local}
    unicast_peer {
        ${flags.peer}
    }
    virtual_ipaddress {
        ${flags.address}
    }
    track_script {
        balancer_runs
    }
}
`;
