#!/bin/sh
# The `althing` command of the self-contained directory. It runs the Node.js in that directory, and does not use PATH.
# The variables have a prefix, because an assignment would change an inherited variable of the same name.

althing_path=$(command -p readlink -f -- "$0") || exit
althing_bin=${althing_path%/*}

# A command that may run a node gets the options of memoryOptions.mjs. The operator's own values stand.
althing_flags=
case " $* " in
*" start "* | *" train "* | *" relay "* | *" --start "*)
	case ${NODE_OPTIONS-} in
	*max[-_]semi[-_]space[-_]size*) ;;
	*) althing_flags=--max-semi-space-size=4 ;;
	esac
	# NODE_OPTIONS cannot hold these two.
	althing_flags="$althing_flags --heap-growing-percent=50 --external-memory-accounted-in-global-limit"
	export MALLOC_ARENA_MAX="${MALLOC_ARENA_MAX-2}"
	export GLIBC_TUNABLES="${GLIBC_TUNABLES-glibc.malloc.hugetlb=1}"
	;;
esac

# shellcheck disable=SC2086
exec "$althing_bin/../runtime/node" $althing_flags "$althing_bin/althing.mjs" "$@"
