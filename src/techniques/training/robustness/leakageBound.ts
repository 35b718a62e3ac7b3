/**
 * How long an update has to be before a screening may tell numbers of it. Each of them is a linear combination
 * of the update's coordinates, and every screening in a round tells others: as many of them as there are
 * coordinates are the update itself.
 */
import { SIGN_PROJECTIONS } from "../../../../crypto/masking/signProjection.ts";

/** Sessions of a round that may tell numbers of contributions; when none of them leads to a sum, the round is given up. */
export const MAX_SCREENINGS = 3;
/**
 * Coordinates for each number that a round may tell. So a round tells an eighth of an update's directions. Fewer
 * could tell all of a coarse one: a combination of 400 values of one bit has about six bits.
 */
const COORDINATES_A_NUMBER = 8;

/** What a screening compares; without either it only proves that inputs are short, and tells nothing. */
export interface Screened {
	/** Whether each input is projected on the direction of the last aggregate. */
	readonly reputation: boolean;
	/** Participants whose sketches are compared with each other, one number for each; 0 without. */
	readonly compared: number;
}

/** Numbers that one screening tells of each update. */
export function leakageBound({ reputation, compared }: Screened): number {
	return reputation || compared > 0 ? SIGN_PROJECTIONS + Number(reputation) + compared : 0;
}

/** Fewest coordinates of an update that nothing else protects, for it to be screened. */
export function leastScreenedCoordinates(screened: Screened): number {
	return COORDINATES_A_NUMBER * MAX_SCREENINGS * leakageBound(screened);
}
