/** Records in a bundle the commit that it was built from. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { parseStamp, STAMP_FILE, sourceCommit, stampedCommit } from "../../node/build.ts";

/**
 * @param root the sources
 * @param stated the commit of sources that name none, as in the image's build context
 * @throws Error if `stated` is not a full hash
 */
export function stampBundle(bundle: string, root: string, stated = ""): void {
	if (stated !== "" && parseStamp(stated) === undefined)
		throw new Error(
			"The commit must be a full hash, as git rev-parse HEAD prints it, with -dirty for local changes.",
		);

	const commit = sourceCommit(root) ?? parseStamp(stated);
	// Nodes may be starting from this bundle.
	if (isDeepStrictEqual(commit, stampedCommit(bundle))) return;
	const stamp = commit === undefined ? "unknown" : `${commit.hash}${commit.modified ? "-dirty" : ""}`;
	writeFileSync(join(bundle, STAMP_FILE), `${stamp}\n`);
}
