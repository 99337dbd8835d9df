# icc-etcd/ is the first operator's folder, and colleague/ its clone.
export GIT_CONFIG_NOSYSTEM=1

# commit FOLDER: fails if a private key is staged.
commit() {
  git init -q "$1"
  git -C "$1" add -A
  if git -C "$1" grep --cached -l 'PRIVATE KEY'; then return 1; fi
  git -C "$1" -c user.name=Operator -c user.email=operator@example.org commit -q --allow-empty -m Change
}

clone() { commit icc-etcd && rm -rf colleague && git clone -q icc-etcd colleague; }

pull() { commit icc-etcd && git -C colleague pull -q --ff-only; }

# has_keys FILE…: the clone has the first folder's keys, and nothing to commit.
has_keys() {
  for key; do
    cmp "icc-etcd/$key" "colleague/$key"
    [ "$(stat -c %a "colleague/$key")" = 600 ]
  done
  git -C colleague status --short
  [ -z "$(git -C colleague status --short)" ]
}

# shellcheck disable=SC1091 # for `terminal` and `await`
. "$ROOT/tests/advice/machines/functions.sh"
export FOLDER=icc-etcd
