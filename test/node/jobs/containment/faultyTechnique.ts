/** The sample technique, with errors on demand. A job named `fixed` needs all of its participants. */

import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { SumPlan, SumTasks } from "#src/jobs/sumRounds.ts";
import { tally as sample } from "#test/samples/tally/technique.ts";
import { exactContribution } from "#test/src/privacy/kernel/unpaid.ts";

export type Place =
	"resolved" | "unfit" | "initialState" | "contribute" | "aggregate" | "apply" | "answer" | "present";

/** The error to throw at each place; with `peer`, only at that member. */
export const faults = new Map<Place, { readonly error: unknown; readonly peer?: string }>();

export function pass<T>(place: Place, value: T, peer?: string): T {
	const fault = faults.get(place);
	if (fault !== undefined && (fault.peer ?? peer) === peer) throw fault.error;
	return value;
}

/** Long enough for the sums to go to a worker. */
const LENGTH = 5000;

const tasks: SumTasks = {
	contribute: async ({ peer }) => {
		const vector = pass("contribute", new Uint32Array(LENGTH).fill(1), peer);
		return { result: exactContribution(vector) };
	},
	apply: async ({ peer }, { sum }) => ({
		result: { state: pass("apply", encodeCanonical({ members: sum[0]! }), peer), metrics: {} },
	}),
};

export const tally: typeof sample = {
	...sample,
	resolved: (spec) => pass("resolved", spec),
	unfit: () => pass("unfit", undefined),
	traits: (spec) => ({ ...sample.traits(spec), fixedSet: spec.name === "fixed" }),
	present: () => pass("present", {}),
	jobPlan: (...given): SumPlan => {
		const plan = sample.jobPlan(...given) as SumPlan;
		return {
			...plan,
			length: LENGTH,
			initialState: (...start) => pass("initialState", plan.initialState(...start)),
			answer: (state) => pass("answer", plan.answer?.(state)),
		};
	},
	workerTasks: async () => tasks,
};
