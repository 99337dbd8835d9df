has_rules || { echo 'nothing is cut'; exit 1; }
