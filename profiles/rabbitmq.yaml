# RabbitMQ has no online backup of messages, and restores its files only under the same node name. It confirms a
# persistent message after writing it, and recovers from a crash, so an atomic snapshot needs no lock.
# Source: https://www.rabbitmq.com/docs/backup
name: rabbitmq
match:
  processes: [beam.smp, rabbitmq-server]
  images: [rabbitmq]
  ports: [5672]
setup: |
  durable='[Q || Q <- rabbit_amqqueue:list(), amqqueue:is_durable(Q), not amqqueue:is_auto_delete(Q), not is_pid(amqqueue:get_exclusive_owner(Q))]'
  # Only the node of a queue's leader has its counts.
  queues="[case rpc:call(amqqueue:qnode(Q), rabbit_amqqueue, info, [Q, [name, type, state, consumers, messages, messages_persistent]], 10000) of
      Info when is_list(Info) -> maps:from_list(Info); _ -> #{name => amqqueue:get_name(Q), state => down} end || Q <- $durable]"
paths: |
  # Other Erlang programs have the same process name.
  if command -v rabbitmqctl >/dev/null; then printf '%s\n' "$MOUNTS"; fi
# Each queue has its own leader, so nodes have no role. This reads the node's tables, and sends nothing to the queues.
health: |
  report=$(rabbitmqctl eval 'Require = fun(true, _) -> ok; (false, Problem) -> io:format("problem ~ts~n", [Problem]) end,
    Joined = fun(true, _) -> ok; (false, Problem) -> io:format("unjoined ~ts~n", [Problem]) end,
    case rabbit:is_running() of false -> Require(false, "RabbitMQ is not running on this node: see the log of the Pod"); true ->
      {All, Up} = try {rabbit_nodes:list_members(), rabbit_nodes:list_running()} catch error:undef -> {rabbit_nodes:all(), rabbit_nodes:all_running()} end,
      io:format("cluster ~s~nmembers ~b~n", [rabbit_nodes:persistent_cluster_id(), length(All)]),
      Joined(2 * length(Up) > length(All), "this node does not reach a majority: see rabbitmqctl cluster_status"),
      Require([A || {{resource_limit, _, _}, _} = A <- rabbit_alarm:get_alarms()] =:= [], "a memory or disk alarm blocks publishers: see rabbitmq-diagnostics alarms"),
      Require([L || #{status := suspended} = L <- maps:values(ranch:info())] =:= [], "its listeners are suspended: run rabbitmq-upgrade revive"),
      [Require(rabbit_vhost_sup_sup:is_vhost_alive(V), ["a virtual host is down: run rabbitmqctl restart_vhost -p ", V]) || V <- rabbit_vhost:list_names()],
      [Joined(is_pid(whereis(Id)) andalso [S || S <- ets:lookup(ra_state, Id), lists:member(element(2, S), [leader, follower])] =/= [],
          [rabbit_misc:rs(amqqueue:get_name(Q)), " does not replicate to this node: see rabbitmq-queues quorum_status"])
        || Q <- rabbit_amqqueue:list_local_quorum_queues(), {Id, _} <- [amqqueue:get_pid(Q)]], ok
    end.' 2>&1) || fail "$(printf '%s\n' "$report" | sed '/^Most common reasons/,/^====/d; /^Current node details/,$d')"
  printf '%s\n' "$report"
  problems=$(printf '%s\n' "$report" | sed -nE 's/^(problem|unjoined) //p' | head -n 3)
  if printf '%s\n' "$report" | grep -q '^problem '; then fail "$problems"; fi
  [ -z "$problems" ] || unjoined "$problems"
# If two older copies elect a leader, a quorum queue crashes when the newest copy joins them.
startFirst: Quorum
# With Mnesia as the metadata store, no node finishes its start until all the others run.
beforeStart: |
  tables() { find -H "$1" -maxdepth 4 -name rabbit_durable_queue.DCD 2>/dev/null || true; }
  [ -z "$(each "$PATHS" tables)" ] || echo together
# The restored application may empty a queue that it consumes, so only streams and the other queues count.
# Only classic queues have transient messages, and report how many are persistent.
fingerprint: |
  rabbitmqctl eval "true = rabbit:is_running(),
    io:format(\"0 cluster ~s~n\", [rabbit_nodes:persistent_cluster_id()]),
    [io:format(\"~b queue ~ts in ~ts~n\", [hd([N || N <- [maps:get(K, I, none) || K <- [messages_persistent, messages]], is_integer(N),
        maps:get(consumers, I, 0) =:= 0 orelse lists:member(maps:get(type, I, none), [stream, rabbit_stream_queue]) orelse '$MODE' =:= 'Test'] ++ [0]), Name, Host])
      || #{name := {resource, Host, queue, Name}} = I <- $queues], ok."
check: |
  down=$(rabbitmqctl eval "[Name || #{name := {resource, _, queue, Name}, state := State} <- $queues,
    lists:member(State, [down, crashed, stopped, minority])].")
  [ "$down" = '[]' ] || fail "these queues are not running: $down"
