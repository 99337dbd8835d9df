# Unlike the other topics' quorate, this one adds no consent.
quorate() { "$PROGRAM" "$@" --plain; }
