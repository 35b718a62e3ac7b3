/** The flags of the testnet's daemons. The install reads them too, so this module imports nothing. */

/** The options of bin/memoryOptions.mjs, which spares a restart, with fewer arenas and no huge pages because many nodes share a machine. */
export const SMALL_HEAP = [
	"--max-semi-space-size=4",
	"--heap-growing-percent=50",
	"--external-memory-accounted-in-global-limit",
	// A started node's heap has about this limit anyway, and the collections on the way to it take a sixth of the start.
	"--initial-old-space-size=96",
];
