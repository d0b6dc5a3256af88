# The shell function `marks_node FILE` says whether a marker file is about `$node`. The markers of 0.1.0 are empty.
marks_node() { [ -e "$1" ] && { [ ! -s "$1" ] || grep -qxF -- "$node" "$1"; }; }
