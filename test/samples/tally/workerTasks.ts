/** The two steps of a tally's round, which run on a worker thread. */

import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { sumOverUnits } from "#src/jobs/kernel/sumOverUnits.ts";
import type { SumTasks } from "#src/jobs/sumRounds.ts";

/** One step of the integers is one record. With `sigmaLocal`, the kernel would also add a share of noise. */
const SUM = { length: 2, bound: 2 ** 16, scale: 2 ** 16, coordinateBound: 2 ** 30, modulusBits: 32 } as const;

export const tallyTasks: SumTasks = {
	// The kernel calls `write` for each unit of privacy, clips the vector to `bound` and adds it.
	contribute: async (job) => {
		const output = sumOverUnits(job, { ...SUM, write: ({ rows }, vector) => vector.set([rows]) });
		return { result: { output } };
	},
	apply: async (_, { sum, survivors }) => ({
		result: { state: encodeCanonical({ records: sum[0] ?? 0, sites: survivors }), metrics: {} },
	}),
};
