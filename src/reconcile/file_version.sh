set -e
mkdir -p "${file%/*}"
echo "$version" >"$file.new"
mv -f "$file.new" "$file"
