[ ! -L "$file" ] || mistake "$file is only a link" "rm $file"
refuse_directory "$file"
[ -e "$file" ] || { echo "$file does not exist"; exit 1; }
said=$(probe) || mistake "$said"
case $(stat -c %a "$file") in *[2367]) mistake "$file can be changed by anyone" ;; esac
