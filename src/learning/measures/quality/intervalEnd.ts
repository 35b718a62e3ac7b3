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
	let step = 1;
	while (step <= STEPS && isPlausible(placeStep(estimate, limit, step))) step++;
	return bisectStep(estimate, limit, step, isPlausible);
}

/** Like {@link findIntervalEnd}, for a test that may accept values again beyond those that it rejects. */
export function findOutermostEnd(
	estimate: number,
	limit: number,
	isPlausible: (value: number) => boolean,
): number {
	let step = STEPS;
	while (step > 0 && !isPlausible(placeStep(estimate, limit, step))) step--;
	return bisectStep(estimate, limit, step + 1, isPlausible);
}

function placeStep(estimate: number, limit: number, step: number): number {
	return estimate + ((limit - estimate) * step) / STEPS;
}

/** Returns the end between a rejected step and the one before it. A step beyond the last gives `limit`. */
function bisectStep(
	estimate: number,
	limit: number,
	step: number,
	isPlausible: (value: number) => boolean,
): number {
	if (step > STEPS) return limit;

	let [inside, outside] = [placeStep(estimate, limit, step - 1), placeStep(estimate, limit, step)];
	for (let bisection = 0; bisection < MAX_BISECTIONS; bisection++) {
		if (Math.abs(outside - inside) <= TOLERANCE * Math.abs(outside - estimate)) break;
		const middle = (inside + outside) / 2;
		if (isPlausible(middle)) inside = middle;
		else outside = middle;
	}
	return outside;
}
