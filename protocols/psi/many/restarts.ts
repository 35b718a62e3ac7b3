/** The error that ends a multi-party PSI job after too many restarts. It names the parties that restarted. */
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";

/**
 * @param restarted for each restart, the party that caused it
 * @returns an error that names them all, and the party that caused more than half, if there is one
 */
export function tooManyRestarts(restarted: readonly PeerId[]): {
	readonly error: AlthingError;
	readonly culprit: PeerId | undefined;
} {
	const counts = [...Map.groupBy(restarted, (peer) => peer)].map(([peer, { length }]) => ({ peer, length }));
	const named = counts.map(({ peer, length }) => `${length} by ${peer}`).join(", ");
	const reason = `The set intersection was restarted ${restarted.length} times (${named}); propose a new job.`;
	return {
		error: new AlthingError("psi.too_many_questions", reason),
		culprit: counts.find(({ length }) => 2 * length > restarted.length)?.peer,
	};
}
