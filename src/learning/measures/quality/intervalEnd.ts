/** Finds the end of a confidence interval by inverting a test. */

const STEPS = 8;
const MAX_BISECTIONS = 40;
/** The share of its distance from the estimate by which an end may lie too far out. */
const TOLERANCE = 0.005;

/** Returns the nearest value from `estimate` toward `limit` that the test rejects, or `limit` if it rejects none. */
export function findIntervalEnd(
	estimate: number,
	limit: number,
	isPlausible: (value: number) => boolean,
): number {
	const place = (step: number) => estimate + ((limit - estimate) * step) / STEPS;
	let step = 1;
	while (step <= STEPS && isPlausible(place(step))) step++;
	if (step > STEPS) return limit;

	let [inside, outside] = [place(step - 1), place(step)];
	for (let bisection = 0; bisection < MAX_BISECTIONS; bisection++) {
		if (Math.abs(outside - inside) <= TOLERANCE * Math.abs(outside - estimate)) break;
		const middle = (inside + outside) / 2;
		if (isPlausible(middle)) inside = middle;
		else outside = middle;
	}
	return outside;
}
