/** Decides whether a failed task is the other party's fault. */
import { AlthingError } from "../../crypto/error.ts";

/** Whether a task failed because of what a peer sent, rather than this node's disk, memory or policy. */
export function isOfProtocol(error: Error): boolean {
	return error instanceof AlthingError && error.code.startsWith("psi.") && error.code !== "psi.lost_chunk";
}
