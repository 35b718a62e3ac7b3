/** The smallest technique whose rounds are sums: how many records there are, told without noise. */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "../../../crypto/encoding/cbor.ts";
import { hashFields } from "../../../crypto/primitives/hash.ts";
import { aggregated } from "../../../src/jobs/commonDisclosures.ts";
import { jobName, phaseTimeoutMs } from "../../../src/jobs/keys/commonKeys.ts";
import { type SumPlan, type SumTasks, sumBytes } from "../../../src/jobs/sumRounds.ts";
import type { Technique } from "../../../src/jobs/technique.ts";
import { PLAIN_ROUNDS } from "../../../src/jobs/traits.ts";

const schema = z.strictObject({
	name: jobName,
	technique: z.literal("tally"),
	data: z.strictObject({ set: jobName }),
	aggregation: z.strictObject({ phaseTimeoutMs }).prefault({}),
});
type TallyJob = z.infer<typeof schema>;

const workerTasks: SumTasks = {
	contribute: async ({ records }) => {
		const vector = Uint32Array.of(records?.kind === "whole" ? records.dataset.rows : 0, 0);
		return { result: { vector, level: 0, samplerDistance: 0, participations: [] } };
	},
	apply: async (_, { sum, survivors }) => ({
		result: { state: encodeCanonical({ records: sum[0] ?? 0, sites: survivors }), metrics: {} },
	}),
};

const LENGTH = 2;
const hash = (spec: TallyJob) => hashFields("althing/tally-job/1", encodeCanonical(spec as never));

export const tallying: Technique<TallyJob> = {
	name: "tally",
	schema,
	validated: (spec) => spec,
	resolved: (spec) => spec,
	hash,
	traits: () => ({
		...PLAIN_ROUNDS,
		rounds: 1,
		promise: undefined,
		recorded: { privacy: { mechanism: "none" }, mechanism: "none", model: {} },
	}),
	disclosure: () => ({
		status: "stable",
		items: [aggregated("record_count", "the total number of records", { mechanism: "none" })],
	}),
	plan: () => ({}),
	jobPlan: (spec, who): SumPlan => ({
		rounds: 1,
		length: LENGTH,
		modulusBits: 32,
		wrapProbability: 0,
		hash: hashFields("althing/tally-plan/1", hash(spec), encodeCanonical({ ...who })),
		planned: {},
		initialState: () => encodeCanonical({}),
		answer: (state) => decodeCanonical(state) as object,
		charges: () => [],
		total: [],
		footprintBytes: ({ participants }) => sumBytes({ length: LENGTH, modulusBits: 32 }, participants),
		messageBytes: 4 * LENGTH,
		passes: { kind: "none", because: "a tally needs all records at once" },
		mechanism: () => ({}),
	}),
	unfit: () => undefined,
	workerTasks: async () => workerTasks,
};
