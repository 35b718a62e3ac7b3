/** The text of a note that states a log's size and root: c2sp.org/tlog-checkpoint. */
import type { TreeHead } from "../tree/frontier.ts";
import { malformed, parseDecimal, parseHash, toBase64 } from "./syntax.ts";

export interface Checkpoint extends TreeHead {
	/** The log's name. */
	readonly origin: string;
}

export function formatCheckpoint({ origin, size, root }: Checkpoint): string {
	return `${origin}\n${size}\n${toBase64(root)}\n`;
}

/**
 * Parses a checkpoint, ignoring extension lines.
 * @throws AlthingError `audit.malformed`
 */
export function parseCheckpoint(text: string): Checkpoint {
	const lines = text.split("\n").slice(0, -1);
	const [origin = "", size = "", root = ""] = lines;
	if (lines.length < 3 || lines.includes(""))
		throw malformed("A checkpoint has an origin, a size and a root, each on a line");
	return { origin, size: parseDecimal(size, "The checkpoint's size"), root: parseHash(root) };
}
