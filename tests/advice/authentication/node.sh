# adapt_steps USER PREFIX [OPTION]: runs the current block, which is written for Patroni, for another application.
adapt_steps() {
  eval "$(printf '%s\n' "$ADVICE" | sed "s/user add patroni/& ${3-}/; s/patroni/$1/g; s,/service/SCOPE/,$2,")"
}
