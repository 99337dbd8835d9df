#!/bin/sh
# Succeeds if this user can become root with sudo. Never prompts.
command -v sudo >/dev/null || exit 1
case " $(id -Gn) " in
  *' sudo '* | *' admin '* | *' wheel '*) exit 0 ;;
esac
answer=$(LC_ALL=C sudo -n -v 2>&1) && exit 0
case $answer in
  *'password is required'*) exit 0 ;;
  *) exit 1 ;;
esac
