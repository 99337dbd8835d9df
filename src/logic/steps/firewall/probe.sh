echo "$changes" | awk '!seen[$3, $4]++ { print "the firewall", $1 == "add" ? "does not admit" : "still admits", $3, "to", $4 }'
exit 1
