/** A technique with a fixed set and up to four rounds. It finishes with the second, unless the job is named `endless`. */

import { encodeCanonical } from "../../../../crypto/encoding/cbor.ts";
import type { SumTasks } from "../../../../src/jobs/sumRounds.ts";
import { tally as sample } from "../../../samples/tally/technique.ts";
import { exactContribution } from "../../../src/privacy/kernel/unpaid.ts";

const ROUNDS = 4;

/** Each participant sets the bit of its place among the plan's organizations. */
const tasks: SumTasks = {
	contribute: async ({ plan, peer }) => {
		const vector = Uint32Array.of(1 << (plan as string[]).indexOf(peer!), 0);
		return { result: exactContribution(vector) };
	},
	apply: async ({ spec }, { sum, round, state }) => {
		const finished = round === 1 && spec.name !== "endless";
		return {
			result: { state: finished ? encodeCanonical({ places: sum[0]! }) : state, finished, metrics: {} },
		};
	},
};

const { present: _, ...unpresented } = sample;

export const tally: typeof sample = {
	...unpresented,
	traits: (spec) => ({ ...sample.traits(spec), rounds: ROUNDS, finishesEarly: true, fixedSet: true }),
	plan: (_spec, who) => who.organizations,
	jobPlan: (spec, who, planned) => ({ ...sample.jobPlan(spec, who, planned), rounds: ROUNDS, planned }),
	foresee: (_spec, _plan, units) => (units < 1000 ? ["Too few records."] : []),
	workerTasks: async () => tasks,
};
