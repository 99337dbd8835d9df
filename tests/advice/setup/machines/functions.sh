# Functions for the table of machines that people bring. Each goes through the wizard, in tmux.
FOLDER=new/icc-etcd
export USER=root LOGNAME=root

# press KEY…: counts the keys in the file `keys`.
press() {
  printf '%s\n' "$@" >>keys
  terminal send-keys "$@"
}

# Pastes the standard input.
paste_in() { terminal load-buffer - && terminal paste-buffer -p; }

# The user's key, in the place where ssh looks for it.
install_key() { install -D -m 600 "$LAB/id_ed25519" .ssh/id_ed25519; }

plain_list() { for n in 1 2 3; do echo "icc-etcd-$n ${1:-$NET.}$((31 + n))"; done; }

open_wizard() {
  mkdir new
  # Unlike practice machines, the machines that people bring have no certificates in /root.
  rm -f "$LAB"/machines/*/root/root/*.pem
  trap 'terminal kill-server 2>/dev/null || :' EXIT
  LANG=C.UTF-8 terminal new-session -d -x 80 -y 24 -c "$PWD/new" "$PROGRAM"
  await 'Set up your own servers'
  press Down
  await '▸ Set up your own servers'
  press Enter
  await 'Which machines will run etcd?'
}

# From the empty line of the Nodes page.
accept_keys() {
  press Enter
  await 'Accept their host keys?'
  press y Enter
}

# From the Certificates page to the review.
choose_defaults() {
  await 'The machines have none.'
  press Enter
  await 'What is the cluster for?'
  # Only these machines need the folder, because they cannot download the release. So its keys do not count.
  terminal send-keys Tab Tab Enter Down Down Down Down Down
  await '▸ Release from'
  terminal send-keys -l "$RELEASES/v3.6.18"
  terminal send-keys Enter Enter
  await 'What is the cluster for?'
  press Enter
}

run_plan() {
  await '▸ Run all steps' 60
  press Enter
  await 'Change them'
  press Down Enter
  await 'Your cluster is up.' 240
  await 'icc-etcd-3'
  terminal send-keys q
}

# What every cluster of the table has to survive, without a question.
live_on() {
  quorate check "$FOLDER" || [ $? = "${CHECK_STATUS:-0}" ]
  quorate status "$FOLDER"
  on 1 etcdctl put kept yes
  quorate restart "$FOLDER"
  on 3 'systemctl stop etcd; rm -r /var/lib/etcd/member'
  quorate up "$FOLDER"
  [ "$(on 3 etcdctl get kept --print-value-only)" = yes ]
}
