name: rabbitmq
match:
  processes: [beam.smp, rabbitmq-server]
  images: [rabbitmq]
  ports: [5672]
setup: |
  queues='[maps:from_list(rabbit_amqqueue:info(Q, [name, state, consumers, messages_persistent]))
    || Q <- rabbit_amqqueue:list(), amqqueue:is_durable(Q), not amqqueue:is_auto_delete(Q), not is_pid(amqqueue:get_exclusive_owner(Q))]'
paths: |
  # Other Erlang programs have the same process name.
  if command -v rabbitmqctl >/dev/null; then printf '%s\n' "$MOUNTS"; fi
# The restored application may empty a queue that it consumes, so only the messages of other queues count.
fingerprint: |
  rabbitmqctl eval "true = rabbit:is_running(),
    io:format(\"0 cluster ~s~n\", [rabbit_nodes:persistent_cluster_id()]),
    [io:format(\"~b queue ~ts in ~ts~n\", [if is_integer(N), (C =:= 0 orelse '$MODE' =:= 'Test') -> N; true -> 0 end, Name, Host])
      || #{name := {resource, Host, queue, Name}, consumers := C, messages_persistent := N} <- $queues], ok."
check: |
  down=$(rabbitmqctl eval "[Name || #{name := {resource, _, queue, Name}, state := State} <- $queues,
    lists:member(State, [down, crashed, stopped, minority])].")
  [ "$down" = '[]' ] || fail "these queues are not running: $down"
