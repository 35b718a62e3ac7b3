/** Errors that name the responsible parties. A computation knows them only by index, so the protocol names them later. */
import { AlthingError } from "./error.ts";

/** The words before and after the names of the parties. */
export interface Fault {
	readonly before: string;
	readonly after: string;
}

/**
 * Returns an error with the facts `places` and `fault`, whose message names the parties by number.
 * @param places indices from 0, at least one
 */
export function createPartyError(code: string, places: readonly number[], fault: Fault): AlthingError {
	const parties = `party ${places.map((place) => place + 1).join(", ")}`;
	return new AlthingError(code, describeFault(fault, parties), { places, fault });
}

export function describeFault({ before, after }: Fault, parties: string): string {
	return `${before} ${parties} ${after}`;
}
