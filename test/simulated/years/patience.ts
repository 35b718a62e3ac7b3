import { eventually as repeat } from "../../eventually.ts";

/** The nodes' routines take up to a minute, and each look costs far more CPU than the simulated pause. */
const PAUSE_MS = 5000;

export function eventually<Result>(check: () => Promise<Result>): Promise<Result> {
	return repeat(check, PAUSE_MS);
}
