# The shell function `belongs_to_node PATH` says whether an entry of the `mnesia` directory belongs to `$node`. It lists the names
# that RabbitMQ uses, because a pattern such as `rabbit@mq1-*` also matches the node `rabbit@mq1-b`.
belongs_to_node() {
  case ${1##*/} in
    "$node" | "$node.pid" | "$node-feature_flags" | "$node-plugins-expand" | "$node-upgrade-backup" | "$node-rename") ;;
    *) return 1 ;;
  esac
}
