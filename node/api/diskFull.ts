/** Recognizes a write that failed for lack of space, and tells the operator what to do about it. */
import { constants } from "node:os";
import { AlthingError } from "../../crypto/error.ts";

export const DISK_FULL = "store.disk_full";

export const FREE_SPACE_REMEDY =
	"Delete other files on that disk, or enlarge the disk or the quota. If `althing disk show` lists ended jobs that are large enough, export the models that you need, and remove the data of all ended jobs for good with `althing disk free --older-than 0`.";

/** Says how much space a node with a full disk needs, in whole MiB, and how to free it. */
export function describeNeededSpace(neededBytes: number): string {
	const neededMiB = Math.max(1, Math.ceil(neededBytes / 2 ** 20));
	return `The node needs about ${neededMiB.toLocaleString("en")} MiB of free space. ${FREE_SPACE_REMEDY}`;
}

/** A write did not fit. The store is intact, and the same write can succeed later. */
export class DiskFull extends AlthingError {
	constructor(cause?: unknown) {
		super(
			DISK_FULL,
			`This node's disk is full, and \`althing status\` says how much space it needs. ${FREE_SPACE_REMEDY}`,
			{},
			{ cause },
		);
	}
}

/** LevelDB and worker threads pass on only the system's text. Some versions of Node.js have no name for EDQUOT. */
const SYSTEM_TEXT = new RegExp(
	`No space left on device|quota exceeded|\\b(ENOSPC|EDQUOT):|system error -${constants.errno.EDQUOT}\\b`,
	"i",
);

/** Whether an error, or one of its causes, is this machine's ENOSPC or EDQUOT. */
export function isDiskFull(error: unknown): boolean {
	if (error instanceof DiskFull) return true;
	if (!(error instanceof Error)) return false;

	// A peer or a trainer can report any code and message, but no cause and no stack.
	const isOwnText =
		!(error instanceof AlthingError) || (error.code === "workers.task_failed" && "stack" in error.facts);
	return (isOwnText && SYSTEM_TEXT.test(error.message)) || isDiskFull(error.cause);
}
