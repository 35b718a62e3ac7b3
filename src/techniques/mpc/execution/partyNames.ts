/**
 * Names parties by their numbers, which are all that a worker thread knows. protocols/mpc/blame.ts replaces this text with
 * their peer ids.
 * @param places indices from 0
 */
export function nameParties(places: readonly number[]): string {
	return `party ${places.map((place) => place + 1).join(", ")}`;
}
