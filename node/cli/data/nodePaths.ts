/** Reads a path that the node has named. The node is less trusted than root, and could name any of root's files. */
import { AlthingError } from "#crypto/error.ts";
import { asOwnerOf } from "../../lifecycle/directoryOwner.ts";
import { isRoot } from "../common/service.ts";
import type { Session } from "../common/session.ts";

export type ReadWithRights = <Result>(read: () => Promise<Result>) => Promise<Result>;

/** Returns a function that reads with no more rights than the node has. It throws AlthingError `usage.invalid`. */
export function borrowNodeRights({
	dataDirectory,
	isLocal,
}: Pick<Session, "dataDirectory" | "isLocal">): ReadWithRights {
	return async (read) => {
		if (!isRoot()) return read();
		if (isLocal) return asOwnerOf(dataDirectory, read);
		throw new AlthingError(
			"usage.invalid",
			"When run as root, this command does not open a path supplied by the node if you connect with --url or --socket. Pass the file or folder as an argument.",
		);
	};
}
