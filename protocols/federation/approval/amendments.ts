/**
 * Detects outdated amendments. A request carries the complete rules, so one that was made under earlier rules would
 * revert whatever changed since.
 */

import type { CharterChain } from "../charter/chain.ts";
import { type ChangeRequest, requestIdOf } from "../charter/changeRequest.ts";

export class Amendments {
	/** By request id, the version whose rules were in force when this member first stored the request. */
	readonly #rulesVersions = new Map<string, number>();

	/**
	 * Notes the rules under which a request is stored. The first note stands, even if the request is replaced and
	 * replayed.
	 */
	note(request: ChangeRequest, rulesVersion: number): void {
		if (request.change.kind !== "rules" || this.rulesVersionOf(request) !== undefined) return;
		this.#rulesVersions.set(requestIdOf(request), rulesVersion);
	}

	rulesVersionOf(request: ChangeRequest): number | undefined {
		return this.#rulesVersions.get(requestIdOf(request));
	}

	/**
	 * Whether these changes, as the next version, could revert an amendment. The result depends on what this member has
	 * seen, so it decides the member's vote, never the validity of a version.
	 */
	wouldRevert(chain: CharterChain, changes: readonly ChangeRequest[]): boolean {
		const [amendment, another] = changes.filter(({ change }) => change.kind === "rules");
		if (amendment === undefined) return false;

		if (another !== undefined || Date.parse(amendment.requestedAt) < earliestAmendmentMs(chain)) return true;
		// The date alone would let through the request of an author whose clock is ahead.
		const { version } = chain.lastAmended;
		return (this.rulesVersionOf(amendment) ?? version) !== version;
	}
}

/** Returns the Unix time in ms from which an amendment's date shows that its author could know the rules in force. */
export function earliestAmendmentMs(chain: CharterChain): number {
	const { version, createdAt } = chain.lastAmended;
	return version === 1 ? 0 : Date.parse(createdAt) + 1;
}
