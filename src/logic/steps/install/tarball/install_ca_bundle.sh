export DEBIAN_FRONTEND=noninteractive
install() { apt-get install -y -q -o DPkg::Lock::Timeout=300 ca-certificates; }
install_or_update() { install || { apt-get update -q; install; }; }
retry install_or_update
