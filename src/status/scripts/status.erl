% Returns rabbit:status() without the options of the listeners, which can contain funs and the password of a key.
% Only the node knows what the unit of an absolute watermark means in its version.
lists:map(fun
  ({listeners, Listeners}) -> {listeners, [setelement(7, Listener, []) || Listener <- Listeners]};
  ({vm_memory_high_watermark, {absolute, Size}}) ->
    {ok, Bytes} = rabbit_resource_monitor_misc:parse_information_unit(Size),
    {vm_memory_high_watermark, [{absolute, Bytes}]};
  ({vm_memory_high_watermark, Share}) when is_float(Share) -> {vm_memory_high_watermark, [{relative, Share}]};
  (Other) -> Other
end, rabbit:status())
