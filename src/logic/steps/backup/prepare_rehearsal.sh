find /var/tmp -maxdepth 1 -name 'quorate-restore.*' -mtime +0 -exec rm -rf {} +
require_space /var/tmp "$scratch_bytes"
mkdir "$scratch"
