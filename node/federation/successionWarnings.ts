/** What a member must know before it gives another member's seat to a restored node. */
import type { FederationView, PendingRequest } from "../api/federation/membership.ts";

/** Returns no warning for any other request. */
export function successionWarnings(
	{ replaces, subject, rejections }: PendingRequest,
	members: FederationView["members"],
): string[] {
	if (replaces === undefined) return [];

	const isRunning = members.some(({ peer, connected }) => connected && peer === replaces);
	const warnings = [
		`Anyone with this member's backup and passphrase can ask for its seat. Confirm with the organization that its new peer ID is ${subject}.`,
	];
	if (isRunning) warnings.push("The node that it would replace is running, so its disk is not lost.");
	if (rejections.includes(replaces))
		warnings.push("The node that it would replace has rejected the request.");
	return warnings;
}
