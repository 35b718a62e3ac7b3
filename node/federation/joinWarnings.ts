/** What a member must know before it admits a newcomer, or gives another member's seat to a restored node. */
import type { Rules } from "../../protocols/federation/charter/rules.ts";
import type { FederationView, PendingRequest } from "../api/federation/membership.ts";

export type Roster = Pick<FederationView, "members" | "rules">;

/** Returns no warning for any other request. */
export function listJoinWarnings(request: PendingRequest, { members, rules }: Roster): string[] {
	const { kind, organization, replaces, subject, rejections } = request;
	if (kind !== "join") return [];
	if (replaces === undefined) {
		// A mark belongs to a name, and outlasts the member that it was meant for.
		if (!(rules as Rules).membersWithoutRecords?.includes(organization!)) return [];
		return [
			`The charter marks the name ${organization} as a member without records, so no job will use this organization's records.`,
		];
	}

	const isRunning = members.some(({ peer, connected }) => connected && peer === replaces);
	const warnings = [
		`Anyone with this member's backup and passphrase can ask to replace it in the federation. Confirm with the organization that its new peer ID is ${subject}.`,
	];
	if (isRunning) warnings.push("The node that it would replace is running, so its disk is not lost.");
	if (rejections.includes(replaces))
		warnings.push("The node that it would replace has rejected the request.");
	return warnings;
}
