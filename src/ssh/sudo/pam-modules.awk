# Prints the modules of sudo's PAM service and its included files that may print. Without a
# password, sudo skips the `password` lines and only sets credentials with the `auth` lines, which count fully only
# with `exact`. Prints `unknown` for an included file that it cannot read, and fails if it finds no configuration.
# The text travels inside single quotes, so it must contain none.
function scan(name, places, at, file, found, line, more, words, count) {
 if (seen[name]++) return 1
 split("/etc/pam.d/ /usr/lib/pam.d/ /usr/etc/pam.d/", places)
 for (at = 1; at < 4 && !found; at++) {
  file = index(name, "/") == 1 ? name : places[at] name
  while ((getline line < file) > 0) {
   found = 1; sub(/#.*/, "", line)
   while (sub(/\\$/, " ", line) && (getline more < file) > 0) line = line more
   count = split(line, words)
   if (!match(line, /[A-Za-z0-9_-]+[.]so/)) { if (line ~ /include|substack/ && !scan(words[count])) printf "unknown,"; continue }
   module = substr(line, RSTART, RLENGTH - 3)
   if (words[1] ~ /password/ || words[1] ~ /auth/ && !exact && module !~ /echo|exec|lastlog|mail|motd|python|script/) continue
   # These modules print nothing for sudo, which asks modules to be silent.
   if (module !~ /^pam_(access|cap|cracklib|deny|ecryptfs|elogind|env|faildelay|faillock|fprintd|gnome_keyring|group|keyinit|krb5|ldap|limits|listfile|localuser|loginuid|mkhomedir|namespace|nologin|oddjob_mkhomedir|permit|pwhistory|pwquality|rootok|selinux|sepermit|sss|sss_gss|succeed_if|systemd|systemd_home|tally2|time|tmpdir|tty_audit|umask|unix|usertype|wheel|winbind|wtmpdb)$/ && (module != "pam_exec" || line ~ /stdout/)) printf "%s,", module
  }
 }
 return found
}
BEGIN { exit !(scan("sudo") || scan("other")) }
