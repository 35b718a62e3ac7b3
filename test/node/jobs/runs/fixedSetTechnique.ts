/** A technique with a fixed set and up to four rounds. It finishes with the second, unless the job is named `endless`. */

import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { SumTasks } from "#src/jobs/sumRounds.ts";
import { tally as sample } from "#test/samples/tally/technique.ts";
import { exactContribution } from "#test/src/privacy/kernel/unpaid.ts";

const ROUNDS = 4;
/** The last state of the job named `large` has this much padding, so that it is kept on disk. */
const PADDING_BYTES = 5 * 2 ** 20;

/** Each participant sets the bit of its place among the plan's organizations. */
const tasks: SumTasks = {
	contribute: async ({ plan, peer }) => {
		const vector = Uint32Array.of(1 << (plan as string[]).indexOf(peer!), 0);
		return { result: exactContribution(vector) };
	},
	apply: async ({ spec }, { sum, round, state }) => {
		const finished = round === 1 && spec.name !== "endless";
		const last = {
			places: sum[0]!,
			...(spec.name === "large" && { padding: new Uint8Array(PADDING_BYTES) }),
		};
		return { result: { state: finished ? encodeCanonical(last) : state, finished, metrics: {} } };
	},
};

const LARGE_PLAN = {
	storesLargeStates: true,
	messageBytes: PADDING_BYTES,
	answer: (state: Uint8Array) =>
		state.length > PADDING_BYTES ? { places: Object(decodeCanonical(state)).places } : undefined,
};

const { present: _, ...unpresented } = sample;

export const tally: typeof sample = {
	...unpresented,
	traits: (spec) => ({ ...sample.traits(spec), rounds: ROUNDS, finishesEarly: true, fixedSet: true }),
	plan: (_spec, who) => who.organizations,
	jobPlan: (spec, who, planned) => ({
		...sample.jobPlan(spec, who, planned),
		rounds: ROUNDS,
		planned,
		...(spec.name === "large" && LARGE_PLAN),
	}),
	foresee: (_spec, _plan, units) => (units < 1000 ? ["Too few records."] : []),
	workerTasks: async () => tasks,
};
