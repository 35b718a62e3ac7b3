/** The released commits, each of which has its records in the folder of that name. */

/** Oldest first. A release's daemons start at this time, shortly after its archive was made, so that nothing falls due. */
export const UNPACKED_AT = {
	"03bc768": "2026-12-28T16:00:00Z",
	"39eec549": "2026-12-28T16:00:00Z",
	"9350ca2f": "2026-12-28T16:00:00Z",
	"50e6a5ce": "2026-12-31T12:00:00Z",
	d6ae07fd: "2027-01-02T12:00:00Z",
	e17b3432: "2027-01-08T15:00:00Z",
};

export type ReleasedCommit = keyof typeof UNPACKED_AT;
/** Sorted by date, because an object lists a key that has only decimal digits first. */
export const RELEASED_COMMITS = (Object.keys(UNPACKED_AT) as ReleasedCommit[]).sort(
	(a, b) => Date.parse(UNPACKED_AT[a]) - Date.parse(UNPACKED_AT[b]),
);
