probe >/dev/null || [ $? = "$outdated" ] && exit 0
[ -e "$profile" ] || { echo "$profile does not exist"; exit 1; }
# With --debug, etcdctl prints its settings, whether they came from variables, an alias or a function.
used=$(timeout 10 env -i PATH="$PATH" HOME=/root bash -O expand_aliases -c ". $profile
  etcdctl --debug --dial-timeout 1ms --command-timeout 1ms endpoint status" 2>&1 </dev/null)
setting() { printf '%s\n' "$used" | sed -n "s/^ETCDCTL_$1=//p" | tr -d '[]"' | tail -n 1; }
wrong() { mistake "$1" "nano $profile"; }

[ -n "$(setting ENDPOINTS)" ] || wrong "etcdctl fails with it: $(printf '%s\n' "$used" | head -n 1)"
cmp -s "$(setting CACERT)" "$ca" || wrong "ETCDCTL_CACERT should be $ca"
cmp -s "$(setting CERT)" "$cert" || wrong "ETCDCTL_CERT should be $cert"
cmp -s "$(setting KEY)" "$key" || wrong "ETCDCTL_KEY should be $key"
for endpoint in $(setting ENDPOINTS | tr , ' '); do
  echo "$urls https://127.0.0.1:2379 https://localhost:2379" | tr -d '[]' | tr ' ' '\n' |
    grep -qxF -e "${endpoint%/}" -e "https://$endpoint" || wrong "$endpoint is not a member's client URL"
done
