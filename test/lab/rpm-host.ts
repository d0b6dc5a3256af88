// Turns a Debian host into one whose RabbitMQ belongs to rpm and dnf. Debian has both programs, but no RPM of RabbitMQ.
import type { Lab } from './lab.ts';
import type { LabHost } from './lab-host.ts';
import { dnfToolPackages } from './packages.ts';
import { erlangPackages } from './repacked.ts';
import { publish } from './repository.ts';

/** Each RPM's %post script appends its release to this file. */
export const scriptletLog = '/var/lib/rpm-scriptlets';

/**
 * Installs release 1 of the lab's RabbitMQ version as an RPM, and offers two more in a local repository: release 2 has the
 * same files, and release 3 lacks the shovel plugin.
 */
export async function switchToDnf(lab: Lab): Promise<void> {
  await publish(lab, await dnfToolPackages(lab.suite));
  for (const host of lab.hosts) {
    const { code, stderr } = await host.run(['sh', '-ec', script, 'sh', lab.version], { input: spec });
    if (code !== 0) throw new Error(`${host.name}: cannot switch to dnf: ${stderr}`);
  }
}

/** Debian's package also enables the plugin `local`, whose repository refuses unsigned RPMs. That plugin is removed. */
export async function installVersionlock(host: LabHost): Promise<void> {
  const install = `DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends dnf-plugins-core
rm /usr/lib/python3/dist-packages/dnf-plugins/local.py`;
  const { code, stderr } = await host.run(['sh', '-ec', install]);
  if (code !== 0) throw new Error(`${host.name}: cannot install the versionlock plugin: ${stderr}`);
}

/** After `switchToDnf`: offers each Erlang version as one RPM, like Team RabbitMQ's, and restarts the broker on the first. */
export async function switchErlangToDnf(lab: Lab, versions: readonly string[]): Promise<void> {
  await publish(lab, (await Promise.all(versions.map((version) => erlangPackages(version)))).flat());
  for (const host of lab.hosts) {
    const { code, stderr } = await host.run(['sh', '-ec', erlangScript, 'sh', ...versions], { input: erlangSpec });
    if (code !== 0) throw new Error(`${host.name}: cannot switch Erlang to dnf: ${stderr}`);
  }
}

const erlangSpec = `
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_payload w0.ufdio
Name: erlang
Version: %{lab_version}
Release: 1.el9
Summary: The files of the lab's Erlang
License: Apache-2.0
AutoReqProv: no
%description
%{summary}
%install
for file in /srv/repository/erlang*_%{version}-1_*.deb; do dpkg-deb -x "$file" %{buildroot}; done
%files
/usr/bin/*
/usr/lib/erlang
`;

const erlangScript = `
cat >/root/erlang.spec
for version; do rpmbuild -bb --quiet -D "lab_version $version" -D '_rpmdir /srv/rpms' /root/erlang.spec; done
createrepo_c /srv/rpms
systemctl stop rabbitmq-server
apt-get --yes purge '^erlang'
dnf --assumeyes --refresh install "erlang-$1"
systemctl start rabbitmq-server
`;

const spec = `
%global __os_install_post %{nil}
%global _binary_payload w0.ufdio
Name: rabbitmq-server
Version: %{lab_version}
Release: %{lab_release}.el9
Summary: The files of the lab's RabbitMQ
License: MPL-2.0
BuildArch: noarch
AutoReqProv: no
%description
%{summary}
%install
mkdir -p %{buildroot}/usr/lib/rabbitmq
cp -a /usr/lib/rabbitmq/lib %{buildroot}/usr/lib/rabbitmq
[ %{lab_release} != 3 ] || rm -r %{buildroot}/usr/lib/rabbitmq/lib/*/plugins/rabbitmq_shovel*
%post -p <lua>
local log = io.open("${scriptletLog}", "a")
log:write("%{lab_release}\\n")
log:close()
%files
/usr/lib/rabbitmq/lib
`;

const script = `
cat >/root/rabbitmq.spec
DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends dnf rpm createrepo-c
mkdir -p /etc/rpm /etc/dnf/vars /etc/yum.repos.d /srv/rpms
echo '%_dbpath /var/lib/rpm' >/etc/rpm/macros
echo 9 >/etc/dnf/vars/releasever
printf '[lab]\\nname=lab\\nbaseurl=file:///srv/rpms\\ngpgcheck=0\\n' >/etc/yum.repos.d/lab.repo
for release in 1 2 3; do
  rpmbuild -bb --quiet -D "lab_version $1" -D "lab_release $release" -D '_rpmdir /srv/rpms' /root/rabbitmq.spec
done
createrepo_c /srv/rpms
# dpkg forgets the package, and its files stay.
sed -i '/^Package: rabbitmq-server$/,/^$/d' /var/lib/dpkg/status
dnf --assumeyes install "rabbitmq-server-$1-1.el9"
`;
