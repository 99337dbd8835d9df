set -- /var/lib/apt/lists/*_Packages*
[ -e "$1" ] || { echo 'apt has no package lists'; exit 1; }
