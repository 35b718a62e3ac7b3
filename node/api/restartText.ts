/** For messages that ask the operator for a restart. */
export const RESTART_COMMANDS =
	"`althing stop`, then `althing start --detach`, unless a service manager runs it";
export const RESTART_THE_NODE = `restart the node (${RESTART_COMMANDS})`;
