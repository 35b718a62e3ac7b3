import type { LinkFailure } from "../network/port.ts";

/** The state of a request to join, in words for the operator. */
export interface CandidacyReport {
	readonly state: "undelivered" | "delivered" | "refused" | "expired";
	/** A clause. */
	readonly detail: string;
	/** Sentences. */
	readonly remedy: string;
	/** Why no member is connected, if that is known. */
	readonly failure?: LinkFailure | undefined;
}
