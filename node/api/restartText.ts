/** For messages that ask the operator to apply a change. */
export const RESTART_THE_NODE =
	"restart the node (`althing stop`, then `althing start --detach`, unless a service manager runs it)";
