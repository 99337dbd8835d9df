if [ "$source" != "$name" ]; then
  as_user mkdir -p "$home/${source%/*}"
  [ ! -e "$home/$source" ] || as_user mv "$home/$source" "$home/$source.$(date +%s)"
fi
