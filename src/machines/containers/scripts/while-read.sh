# Runs a program until nobody reads its output, so that it does not outlive a rabbitctl that was killed.
(
  trap '' PIPE
  while kill -0 $$; do
    echo || kill $$
    sleep 0.25
  done
) 2>/dev/null &
exec "$@"
