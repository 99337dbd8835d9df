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

# copy_for_staging: copies the folder for another cluster, on the fourth machine.
copy_for_staging() (
  cp -r icc-etcd staging
  export FOLDER=staging
  edit 's/^name = "icc-etcd"/name = "staging"/; s/^token = .*/token = "staging"/'
  for number in 1 2 3; do remove_member $number; done
  add_member 4
)

# The files of the first cluster and of its application.
production_files() { find icc-etcd patroni -type f -exec sha256sum {} + | sort; }

# Whether the first cluster accepts the key on the fourth machine.
staging_opens_production() {
  on 4 cat /etc/etcd/kubernetes.pem /etc/etcd/kubernetes-key.pem >staging.pem
  curl -sSf --noproxy '*' --max-time 20 --cacert icc-etcd/ca.pem --cert staging.pem "https://$N1:2379/version"
}

# job FOLDER TEXT: runs the script of docs/automation.md that contains the text, in a fresh clone of
# shared.git, with an empty home. Like a CI, it passes the plan on, and adds no option to quorate.
job() (
  script=$(awk -v text="$2" '/^```/ { if (is_bash && index(block, text)) printf "%s", block; block = ""; is_bash = $0 == "```bash"; next }
    { block = block $0 "\n" }' "$ROOT/docs/automation.md")
  [ -n "$script" ] || exit 99
  rm -rf "$1" "$1-home"
  mkdir -p "$1-home/bin"
  ln -s "$PROGRAM" "$1-home/bin/quorate"
  git clone -q shared.git "$1"
  if [ "$1" != review ]; then cp review/plan.json "$1" && cp review/icc-etcd/plan-*.txt "$1/icc-etcd"; fi

  home=$PWD/$1-home
  cd "$1" && HOME=$home QUORATE_STATE=$home/state XDG_CACHE_HOME=$home/cache PATH=$home/bin:$PATH sh -c "$script" </dev/null
)

# Commits icc-etcd/ in the operator's clone of shared.git, which is this folder.
push() {
  git add icc-etcd
  git -c user.name=Operator -c user.email=operator@example.org commit -q -m Change
  git push -q shared.git HEAD:main
}

# has_listed_fields HEADING FILE…: each field in that table of docs/automation.md is in one of the files.
has_listed_fields() {
  awk -F '|' -v heading="### $1" '/^#/ { is_inside = $0 == heading } is_inside && /^\| `/ { print $2 }' "$ROOT/docs/automation.md" |
    tr -d '` ' | tr , '\n' >listed
  shift
  jq -r 'paths | map(if type == "number" then "[]" else "." + . end) | join("")[1:]' "$@" >printed
  [ -s listed ] && ! grep -vxFf printed listed
}
