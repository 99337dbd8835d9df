# filter RULE: replaces the rule for the incoming packets of a machine, in whose network it has to run.
filter() {
  nft "add table inet site; delete table inet site
    table inet site { chain input { type filter hook input priority 0; $1; }; }"
}
