/**
 * pam_script's programs write to the stdout of sudo, where pam_exec sends its text through PAM. The module stands in
 * an included file. Its copy `audit.so` plays a module that rabbitctl does not know.
 */
export const addPamScript = `
mkdir /opt/pam; base64 -d > /opt/pam/pam_script.so; cp /opt/pam/pam_script.so /opt/pam/audit.so
printf '#!/bin/sh\\necho "This session is recorded as $$"\\n' > /opt/pam/pam_script_ses_open
printf '#!/bin/sh\\necho "Session $$ closed at $(date +%%T)"\\n' > /opt/pam/pam_script_ses_close
chmod 755 /opt/pam/pam_script_*
echo 'session optional /opt/pam/pam_script.so dir=/opt/pam' > /etc/pam.d/pam_script
echo '@include pam_script' >> /etc/pam.d/sudo`;

/** Prints other words in each run, without a line end. */
const fortune = 'mktemp -u XXXXXXXXXX | tr 0-9 a-j | tr -d "\\n"';
export const addFortunes = `
cp /etc/pam.d/sudo /etc/pam.d/pam_script /opt/pam/pam_script_ses_* /opt/pam/saved/
printf '#!/bin/sh\\n%s\\n' '${fortune}' | tee /opt/pam/pam_script_ses_open > /opt/pam/pam_script_ses_close
sed -i "s/pam_script.so/$1.so/" /etc/pam.d/pam_script
sed -i /pam_exec/d /etc/pam.d/sudo
[ -z "$2" ] || echo 'session optional pam_exec.so stdout /opt/pam/pam_script_ses_open' >> /etc/pam.d/sudo`;
export const removeFortunes = 'cd /opt/pam/saved; mv pam_script_ses_* ..; mv sudo pam_script /etc/pam.d/';
