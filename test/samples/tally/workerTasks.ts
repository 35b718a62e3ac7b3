/** The two steps of a tally's round, which run on a worker thread. */
import { encodeCanonical } from "../../../crypto/encoding/cbor.ts";
import type { SumTasks } from "../../../src/jobs/sumRounds.ts";

export const tallyTasks: SumTasks = {
	contribute: async ({ records }) => {
		const vector = Uint32Array.of(records?.kind === "whole" ? records.dataset.rows : 0, 0);
		return { result: { vector, level: 0, samplerDistance: 0, participations: [] } };
	},
	apply: async (_, { sum, survivors }) => ({
		result: { state: encodeCanonical({ records: sum[0] ?? 0, sites: survivors }), metrics: {} },
	}),
};
