/**
 * The signing rules, on which all of consensus safety rests. They are pure functions, so that tests can
 * explore every reachable set of statements (README.md, "Safety").
 */

/** Identifies a value by its hash in hex. */
type ValueKey = string;

/** A member's own statements in one iteration. */
export interface Own {
	readonly vote: ValueKey | undefined;
	readonly skip: boolean;
	readonly final: ValueKey | undefined;
}

export const NOTHING_SIGNED: Own = { vote: undefined, skip: false, final: undefined };

/** The facts that a member's certificates prove. */
export interface Proven {
	notarized(iteration: number, value: ValueKey): boolean;
	skipped(iteration: number): boolean;
}

export interface Rules {
	mayVote(own: Own, proven: Proven, iteration: number, value: ValueKey, acceptable: () => boolean): boolean;
	maySkip(own: Own): boolean;
	mayFinalize(own: Own, proven: Proven, iteration: number, value: ValueKey): boolean;
}

/** Whether the value was notarized earlier and every iteration since was skipped. */
function isCarried(proven: Proven, iteration: number, value: ValueKey): boolean {
	for (let earlier = iteration - 1; earlier >= 0; earlier--) {
		if (proven.notarized(earlier, value)) return true;
		if (!proven.skipped(earlier)) return false;
	}
	return false;
}

/** Whether every earlier iteration was skipped, so that any value may be proposed. */
export function isFree(proven: Proven, iteration: number): boolean {
	for (let earlier = 0; earlier < iteration; earlier++) if (!proven.skipped(earlier)) return false;
	return true;
}

export const RULES: Rules = {
	// A carried value needs no validation. Honest voters have already validated it, and one local
	// objection could block the slot.
	mayVote: (own, proven, iteration, value, acceptable) =>
		own.vote === undefined &&
		(isCarried(proven, iteration, value) || (isFree(proven, iteration) && acceptable())),
	maySkip: (own) => !own.skip && own.final === undefined,
	mayFinalize: (own, proven, iteration, value) =>
		!own.skip && own.final === undefined && proven.notarized(iteration, value),
};
