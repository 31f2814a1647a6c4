# shellcheck shell=bash
# Decides whether a script may install Debian packages. scripts/setup and scripts/test source it.
#
# Packages are installed as root, with --install-system-packages, or after the user has agreed on a
# terminal. In no other case is sudo called, even if it would not ask for a password.

system_packages=ask # The calling script sets this to `yes` or `no` for its options.
as_root=env

# Prints the command that installs the given packages by hand.
install_command() {
  printf 'sudo apt-get update && sudo apt-get install -y --no-install-recommends %s' "$*"
}

# Succeeds if the given packages may be installed. It must be called in the foreground.
may_install() {
  local answer
  [ "$system_packages" != no ] && command -v apt-get >/dev/null || return 1
  [ "$(id -u)" -ne 0 ] || return 0
  command -v sudo >/dev/null || return 1
  if [ "$system_packages" = ask ]; then
    [ -t 0 ] && [ -t 2 ] || return 1
    read -r -p "Install $* with sudo apt-get? [y/N] " answer || return 1
    case $answer in
      [yY] | [yY]es) ;;
      *) return 1 ;;
    esac
  fi
  # Any password is entered now, because apt-get runs with its output in a file.
  sudo -n true 2>/dev/null || { [ -t 0 ] && sudo -v; } || return 1
  as_root='sudo -n env'
}

# Runs apt-get as root. `may_install` must have succeeded.
apt_get() {
  $as_root DEBIAN_FRONTEND=noninteractive apt-get -q -o DPkg::Lock::Timeout=120 "$@" </dev/null
}
