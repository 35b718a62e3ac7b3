/** The names of the cases, which a test file can import without loading the simulator. */
export const CASE_NAMES = [
	"a job ends on 2 nodes",
	"a job ends on 3 nodes",
	"a job ends on 7 nodes",
	"a job survives a power cut, and its seed replays",
	"a power cut loses only unsynced writes",
	"a disk fills up, fails and flips a bit",
	"a node that exits on a disk error starts again",
	"links are cut, flap and heal",
	"every kind of job runs over a relayed link",
	"a job names a link that nobody relays, and both remedies work",
	"no pair is named while a member is paused, down or returning",
	"slow links and slow workers take simulated time",
	"a paused node sends nothing, and each has its own clock",
	"a site joins by ticket",
	"commands back up and restore a member",
	"althing train runs across the federation",
] as const;
