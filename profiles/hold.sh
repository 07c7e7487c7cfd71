# Runs a held command. Arguments: the deadline in seconds, then the command.
# The command's standard input closes when the operator sends a line, the connection ends or the deadline passes.
# The order of the lines antipode-held, antipode-released and antipode-ended shows whether the lock lasted.
limit=$1; shift
# This ends a command that ignores its standard input.
if timeout 5 true 2>/dev/null; then set -- timeout $((limit + 2)) "$@"; fi
trap '' PIPE
exec 3>&1 4<&0
{
  sleep "$limit" &
  timer=$!
  { read -r _ <&4 && printf '\nantipode-released\n' >&3; kill $timer; } &
  wait $timer && kill $!
  wait
} 2>/dev/null | {
  "$@" 3>&- 4<&-
  printf '\nantipode-ended %s\n' $? || true
}
