/** Rate-limits each member's new requests, because every member writes them to disk. */
import type { ChangeRequest } from "../charter/changeRequest.ts";
import { HOURLY_REQUESTS } from "../constants.ts";

const HOUR_MS = 3_600_000;

export class RequestPace {
	/** Arrival times of recent requests in ms, by responsible member. */
	readonly #recent = new Map<string, number[]>();

	/**
	 * Counts a request, or returns false if there have been too many of its kind. Its signatures must already
	 * be verified.
	 */
	take(request: ChangeRequest, nowMs: number): boolean {
		const owner = ownerOf(request);
		const recent = (this.#recent.get(owner) ?? []).filter((atMs) => nowMs - atMs < HOUR_MS);
		if (recent.length >= HOURLY_REQUESTS) return false;
		this.#recent.set(owner, [...recent, nowMs]);
		return true;
	}
}

/** Join requests count against the inviter, and successions against the seat. Leaving has its own quota, so it is always possible. */
function ownerOf({ author, change }: ChangeRequest): string {
	if (change.kind === "join") return `join ${change.ticket.inviter}`;
	if (change.kind === "succeed") return `succeed ${change.grant.predecessor}`;
	return change.kind === "leave" ? `leave ${author}` : author;
}
