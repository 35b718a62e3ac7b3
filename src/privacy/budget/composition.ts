/**
 * Composes the releases that one result contains, such as a schema's measurement and the training that uses it.
 *
 * Later releases are chosen after earlier ones were seen, so their privacy loss distributions must not be composed. Two
 * bounds hold under that adaptivity: the sum of the guarantees, and a Renyi filter (accounting/filter.ts).
 */
import { DELTA_RESERVE } from "../slack.ts";
import { type Loss, LossSum } from "./loss.ts";
import { filterFor } from "./statement.ts";

export interface Guarantee {
	readonly epsilon: number;
	readonly delta: number;
}

export interface ComposedGuarantee extends Guarantee {
	readonly method: "single" | "sum" | "rdp-filter";
}

/**
 * Returns the lower of the two bounds.
 * @param parts each release's own guarantee; at least one
 * @param losses the loss of all parts together, for each set of records that is charged separately. Without them, only
 *   the sum is available.
 * @param planned the limit that was fixed before the first release, if there was one. It is stated only if its filter
 *   admits the losses.
 */
export function composeGuarantees(
	parts: readonly Guarantee[],
	losses?: readonly Loss[],
	planned?: Guarantee,
): ComposedGuarantee {
	const [first, second] = parts;
	if (second === undefined) return { epsilon: first!.epsilon, delta: first!.delta, method: "single" };

	const sum = { epsilon: addUp(parts, "epsilon"), delta: addUp(parts, "delta"), method: "sum" } as const;
	if (losses === undefined || sum.epsilon === 0) return sum;

	const filtered = filterBound(parts, losses, planned);
	return filtered.epsilon < sum.epsilon ? { ...filtered, method: "rdp-filter" } : sum;
}

/** Adds releases that read every record to the loss of each separately charged set of records. */
export function addToEach(separate: readonly Loss[], common: readonly Loss[]): Loss[] {
	return separate.map((loss) => {
		const sum = new LossSum(loss);
		for (const one of common) sum.add(one);
		return sum;
	});
}

function filterBound(parts: readonly Guarantee[], losses: readonly Loss[], planned?: Guarantee): Guarantee {
	if (planned !== undefined && filterEpsilon(losses, planned) <= planned.epsilon)
		return { epsilon: planned.epsilon, delta: planned.delta };

	// The filter's weights follow from the parts' guarantees alone. Gaussian releases compose about by their squares.
	const epsilons = parts.map(({ epsilon }) => epsilon);
	const delta = Math.max(...parts.map((part) => part.delta));
	const epsilon = filterEpsilon(losses, { epsilon: Math.hypot(...epsilons), delta });
	return { epsilon: Math.max(epsilon, ...epsilons), delta };
}

/** Returns Infinity if the slack leaves nothing of delta. */
function filterEpsilon(losses: readonly Loss[], { epsilon, delta }: Guarantee): number {
	// The planner of a training leaves the same two reserves (epsilonFit.ts).
	const slack = Math.max(2 * DELTA_RESERVE * delta, ...losses.map(({ slackDelta }) => slackDelta));
	if (slack >= delta) return Number.POSITIVE_INFINITY;

	const filter = filterFor({ epsilonLimit: epsilon, deltaLimit: delta - slack });
	return Math.max(...losses.map(({ curve }) => filter.epsilonOf(curve)));
}

/** Twelve digits keep 0.6 + 0.3 from printing as 0.8999999999999999. */
function addUp(parts: readonly Guarantee[], key: keyof Guarantee): number {
	return Number(parts.reduce((sum, part) => sum + part[key], 0).toPrecision(12));
}
